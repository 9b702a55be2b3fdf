import Primitives

/// The header of a segment file.
///
/// A segment has this layout, by byte offset:
/// - 0: magic, number, owner, first turn and checksum, each a u64.
/// - 512: the ``SegmentIndexLocator``, once the segment is sealed.
/// - 1024: a block with all groups' metadata, one block per turn, and the segment index.
struct SegmentHeader {
    /// `atolog01`: the last two letters name the layout of the segment and its blocks.
    static let magic: UInt64 = 0x3130_676F_6C6F_7461
    static let blocksStart = 1_024

    var number: UInt64
    /// A hash that identifies the node that owns the journal.
    var owner: UInt64
    var firstTurn: UInt64

}

extension SegmentHeader {

    init?(_ bytes: [UInt8]) {
        guard let fields = ChecksummedIntegersCodec.decode(bytes, at: 0, count: 4),
            fields[0] == Self.magic,
            fields[1] <= JournalRecord.numberMax, (1...JournalRecord.numberMax).contains(fields[3])
        else { return nil }
        self.init(number: fields[1], owner: fields[2], firstTurn: fields[3])
    }

    /// Whether the header is intact but names another format version.
    static func hasUnknownFormat(_ bytes: [UInt8]) -> Bool {
        guard let magic = ChecksummedIntegersCodec.decode(bytes, at: 0, count: 4)?[0] else {
            return false
        }
        return magic != self.magic && magic << 16 == self.magic << 16
    }

    /// The encoded header, padded to the start of the first block.
    var encoded: [UInt8] {
        let fields = ChecksummedIntegersCodec.encode([
            Self.magic, self.number, self.owner, self.firstTurn,
        ])
        return fields + [UInt8](repeating: 0, count: Self.blocksStart - fields.count)
    }
}

/// Locates a sealed segment's index, which lists each group's entry offsets.
///
/// It lets recovery skip the segment's blocks. The seal has its own sector, so a torn write only
/// forces a full replay of the segment.
struct SegmentIndexLocator {
    static let offset = 512

    var indexRange: Range<Int>
    var lastTurn: UInt64
    /// The number of entries written to the segment.
    var entries: UInt64
    var indexChecksum: UInt64

}

extension SegmentIndexLocator {

    init?(_ bytes: [UInt8], of number: UInt64) {
        guard let fields = ChecksummedIntegersCodec.decode(bytes, at: Self.offset, count: 6),
            fields[0] == number,
            let start = UInt32(exactly: fields[1]), let end = UInt32(exactly: fields[2]),
            start <= end, fields[3] <= JournalRecord.numberMax, fields[4] <= JournalRecord.numberMax
        else { return nil }
        self.init(
            indexRange: Int(start)..<Int(end),
            lastTurn: fields[3],
            entries: fields[4],
            indexChecksum: fields[5]
        )
    }

    func encoded(for number: UInt64) -> [UInt8] {
        ChecksummedIntegersCodec.encode([
            number, UInt64(self.indexRange.lowerBound), UInt64(self.indexRange.upperBound),
            self.lastTurn, self.entries, self.indexChecksum,
        ])
    }
}

/// Encodes a sequence of 64-bit integers followed by their checksum.
private enum ChecksummedIntegersCodec {
    static func encode(_ fields: [UInt64]) -> [UInt8] {
        var writer = ByteWriter(reserving: fields.count * 8 + 8)
        for field in fields { writer.writeU64(field) }
        writer.writeU64(XXHash64.hash(writer.bytes))
        return writer.bytes
    }

    static func decode(_ bytes: [UInt8], at start: Int, count: Int) -> [UInt64]? {
        let end = start + count * 8
        guard end + 8 <= bytes.count else { return nil }
        var reader = ByteReader(bytes, in: start..<end + 8)
        var fields: [UInt64] = []
        for _ in 0..<count { fields.append((try? reader.readU64()) ?? 0) }
        guard let checksum = try? reader.readU64(),
            checksum == XXHash64.hash(Array(bytes[start..<end]))
        else { return nil }
        return fields
    }
}
