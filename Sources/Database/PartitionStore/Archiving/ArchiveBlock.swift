public import DataModel
public import Primitives

/// A stretch of a partition's log, as the vault keeps it: the entries that changed items.
///
/// ```
/// header bytes u32 | body bytes u32 | header | CRC u32 | body | CRC u32 | all bytes u32
/// ```
///
/// Files only grow, a block at a time. The length at the end leads to the header of a file's last
/// block, which says all that a restore must know to plan.
public struct ArchiveBlock: Sendable {
    public struct Header: Equatable, Sendable {
        public var range: KeyRange
        /// As in ``Archiving``.
        public var parents: [PartitionID]
        public var start: UInt64
        /// The block tells of the log's entries behind this one.
        public var after: UInt64
        public var last: UInt64
        /// The highest in its file so far; see ``Archiving/watermark``.
        public var watermark: WallTime
        /// The partition closed with the last entry: its heirs' logs go on.
        public var isClosing = false
    }

    /// The bytes that tell how long a block is, at its beginning and at its end.
    public static let leadBytes = 8
    public static let tailBytes = 4
    private static let checkBytes = 4
    /// No entry is nearly as long; more is a length that has rotted.
    private static let bytesMax = 64 << 20

    public private(set) var header: Header
    private var body = ByteWriter()

    /// An empty one, which goes on behind a log entry.
    public init(of partition: borrowing Partition, after: UInt64, watermark: WallTime) {
        self.header = Header(
            range: partition.range,
            parents: partition.archiving.parents,
            start: partition.archiving.start,
            after: after,
            last: after,
            watermark: watermark
        )
    }

    public var bodyBytes: Int { self.body.bytes.count }

    /// Takes the next entry; nil for one of consensus' own.
    ///
    /// - Throws: `corrupt` when it cannot be read.
    public mutating func take(_ payload: [UInt8]?, at index: UInt64) throws(StoreError) {
        precondition(index == self.header.last + 1, "entries are read in order")
        self.header.last = index
        guard let payload else { return }
        switch payload.first.flatMap(Command.Kind.init(rawValue:)) {
        case .dated:
            self.body.varint(index - self.header.after)
            self.body.block(payload)
        case .archive:
            guard case .archive(.reached(let watermark, _)) = try Command(payload) else { return }
            self.header.watermark = max(self.header.watermark, watermark)
        case .handover:
            if case .handover(.closed) = try Command(payload) { self.header.isClosing = true }
        default: break
        }
    }

    // MARK: Bytes

    public var encoded: [UInt8] {
        var header = ByteWriter(reserving: 96)
        header.u16(Formats.backups)
        self.header.range.encode(into: &header)
        header.list(self.header.parents) { $0.partition($1) }
        header.varint(self.header.start)
        header.varint(self.header.after)
        header.varint(self.header.last)
        header.u64(self.header.watermark.nanoseconds)
        header.bool(self.header.isClosing)
        var writer = ByteWriter(reserving: header.bytes.count + self.bodyBytes + 32)
        writer.u32(UInt32(header.bytes.count))
        writer.u32(UInt32(self.bodyBytes))
        writer.raw(header.bytes)
        writer.u32(CRC32.checksum(writer.bytes))
        writer.raw(self.body.bytes)
        writer.u32(CRC32.checksum(self.body.bytes))
        writer.u32(UInt32(writer.bytes.count + Self.tailBytes))
        return writer.bytes
    }

    /// The bytes of a block's head and of all of it, by its ``leadBytes``; nil for nonsense.
    public static func lengths(_ lead: [UInt8]) -> (head: Int, whole: Int)? {
        var reader = ByteReader(lead)
        guard let header = try? Int(reader.u32()), let body = try? Int(reader.u32()),
            header + body <= Self.bytesMax
        else { return nil }
        let head = Self.leadBytes + header + Self.checkBytes
        return (head, head + body + Self.checkBytes + Self.tailBytes)
    }

    /// Of a block that begins with these bytes; nil unless its head is there, and whole.
    public static func header(_ bytes: [UInt8]) -> Header? {
        guard let (head, _) = self.lengths(bytes), self.isWhole(bytes, 0..<head) else { return nil }
        var reader = ByteReader(bytes, in: Self.leadBytes..<head)
        do throws(DecodingError) {
            guard Formats.own.reads(Int(try reader.u16())) else { return nil }
            return Header(
                range: try KeyRange(from: &reader),
                parents: try reader.list { reader throws(DecodingError) in try reader.partition() },
                start: try reader.varint(),
                after: try reader.varint(),
                last: try reader.varint(),
                watermark: try reader.time(),
                isClosing: try reader.bool()
            )
        } catch {
            return nil
        }
    }

    /// Nil unless all of it is there, and whole.
    public init?(_ bytes: [UInt8]) {
        guard let header = Self.header(bytes), let (head, whole) = Self.lengths(bytes),
            Self.isWhole(bytes, head..<whole - Self.tailBytes)
        else { return nil }
        self.header = header
        self.body.bytes = Array(bytes[head..<whole - Self.tailBytes - Self.checkBytes])
    }

    /// Whether a stretch ends with the checksum of its other bytes.
    private static func isWhole(_ bytes: [UInt8], _ range: Range<Int>) -> Bool {
        guard range.upperBound <= bytes.count else { return false }
        let checked = range.dropLast(Self.checkBytes)
        var reader = ByteReader(bytes, in: checked.upperBound..<range.upperBound)
        let sum = bytes[checked].withUnsafeBytes { CRC32.checksum($0) }
        return (try? reader.u32()) == sum
    }

    // MARK: Changes

    /// Visits the changes of its entries behind one, in their order.
    ///
    /// - Throws: `corrupt` when one cannot be read.
    public func changes(after index: UInt64, _ visit: (ArchivedChange) -> Void) throws(StoreError) {
        var reader = ByteReader(self.body.bytes)
        while !reader.isAtEnd {
            guard let place = try? reader.varint(), let payload = try? reader.block(),
                let moment = Command.moment(of: payload), place <= .max - self.header.after
            else { throw .corrupt("an archived entry after \(self.header.after)") }
            guard self.header.after + place > index else { continue }
            func tell(_ key: ItemKey, _ record: ItemRecord, _ deltas: Deltas) {
                visit(ArchivedChange(key: key, moment: moment, record: record, deltas: deltas))
            }
            switch try Command(payload) {
            case .write(let write): tell(write.key, write.record, write.deltas)
            case .transaction(let command):
                for write in command.writes { tell(write.key, write.record, write.deltas) }
            case .remoteBatch(let batch):
                for winner in batch.winners { tell(winner.key, winner.record, winner.deltas) }
            default: break
            }
        }
    }
}

/// What became of an item, and from when on that counts.
public struct ArchivedChange: Sendable {
    public let key: ItemKey
    public let moment: WallTime
    let record: ItemRecord
    let deltas: Deltas

    /// Nil for a deletion.
    public var item: Item? { self.record.item }
    /// By how much it changed the number of items, and their sizes.
    public var growth: (items: Int, bytes: Int) { (self.deltas.items, self.deltas.size) }
}
