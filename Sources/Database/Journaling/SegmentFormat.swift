import Primitives

/// What a segment begins with.
///
/// ```
/// 0    magic u64 | number u64 | owner u64 | first turn u64 | checksum u64
/// 512  once it is full: the ``SegmentSeal``
/// 1024 the first block, which has the facts of all groups; the turns' blocks; the contents
/// ```
struct SegmentHead {
    /// `atolog01`: the last two letters name the layout of the segment and its blocks.
    static let magic: UInt64 = 0x3130_676F_6C6F_7461
    static let blocksStart = 1_024

    var number: UInt64
    /// Whose journal it is.
    var owner: UInt64
    var firstTurn: UInt64

}

extension SegmentHead {

    init?(_ bytes: [UInt8]) {
        guard let fields = Fields.read(bytes, at: 0, count: 4), fields[0] == Self.magic,
            fields[1] <= Record.numberMax, (1...Record.numberMax).contains(fields[3])
        else { return nil }
        self.init(number: fields[1], owner: fields[2], firstTurn: fields[3])
    }

    /// Whether a segment is whole in its beginning, and of another layout.
    static func isOfOtherLayout(_ bytes: [UInt8]) -> Bool {
        guard let magic = Fields.read(bytes, at: 0, count: 4)?[0] else { return false }
        return magic != self.magic && magic << 16 == self.magic << 16
    }

    /// As long as everything before the first block.
    var encoded: [UInt8] {
        let fields = Fields.encode([Self.magic, self.number, self.owner, self.firstTurn])
        return fields + [UInt8](repeating: 0, count: Self.blocksStart - fields.count)
    }
}

/// Where the contents of a full segment lie: the places of the entries in it, by group.
///
/// With it a segment need not be read to know what is there. It stands in a sector of its own: if
/// its writing is cut short, the segment is read.
struct SegmentSeal {
    static let offset = 512

    var contents: Range<Int>
    var lastTurn: UInt64
    /// Entries that were written to it.
    var entries: UInt64
    var contentsChecksum: UInt64

}

extension SegmentSeal {

    init?(_ bytes: [UInt8], of number: UInt64) {
        guard let fields = Fields.read(bytes, at: Self.offset, count: 6), fields[0] == number,
            let start = UInt32(exactly: fields[1]), let end = UInt32(exactly: fields[2]),
            start <= end, fields[3] <= Record.numberMax, fields[4] <= Record.numberMax
        else { return nil }
        self.init(
            contents: Int(start)..<Int(end),
            lastTurn: fields[3],
            entries: fields[4],
            contentsChecksum: fields[5]
        )
    }

    func encoded(for number: UInt64) -> [UInt8] {
        Fields.encode([
            number, UInt64(self.contents.lowerBound), UInt64(self.contents.upperBound),
            self.lastTurn, self.entries, self.contentsChecksum,
        ])
    }
}

/// Numbers of eight bytes, and a checksum behind them.
private enum Fields {
    static func encode(_ fields: [UInt64]) -> [UInt8] {
        var writer = ByteWriter(reserving: fields.count * 8 + 8)
        for field in fields { writer.u64(field) }
        writer.u64(XXHash64.hash(writer.bytes))
        return writer.bytes
    }

    static func read(_ bytes: [UInt8], at start: Int, count: Int) -> [UInt64]? {
        let end = start + count * 8
        guard end + 8 <= bytes.count else { return nil }
        var reader = ByteReader(bytes, in: start..<end + 8)
        var fields: [UInt64] = []
        for _ in 0..<count { fields.append((try? reader.u64()) ?? 0) }
        guard let checksum = try? reader.u64(),
            checksum == XXHash64.hash(Array(bytes[start..<end]))
        else { return nil }
        return fields
    }
}
