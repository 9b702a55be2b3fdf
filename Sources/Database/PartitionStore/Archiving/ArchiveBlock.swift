public import DataModel
public import Primitives

/// The item-changing entries of a range of a partition's log, as kept in the backup store.
///
/// ```
/// header bytes u32 | body bytes u32 | header | CRC u32 | body | CRC u32 | all bytes u32
/// ```
///
/// Files are append-only. The trailing length locates the header of a file's last block, which is
/// all that a restore needs for planning.
public struct ArchiveBlock: Sendable {
    public struct Header: Equatable, Sendable {
        public var range: KeyRange
        /// See ``PartitionArchiveState/parents``.
        public var parents: [PartitionID]
        public var start: UInt64
        /// The block covers the log entries after this index.
        public var after: UInt64
        public var last: UInt64
        /// The highest ``PartitionArchiveState/watermark`` in the file so far.
        public var watermark: WallTime
        /// Whether the last entry closed the partition, so that its children's logs continue it.
        public var isClosing = false
    }

    /// The sizes of the length fields at the start and end of a block.
    public static let leadBytes = 8
    public static let tailBytes = 4
    private static let checkBytes = 4
    /// A length above this is corrupt; no entry comes close.
    private static let bytesMax = 64 << 20

    public private(set) var header: Header
    private var body = ByteWriter()

    /// Creates an empty block that starts after a log index.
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

    /// Appends the next log entry; `payload` is nil for a Raft-internal entry.
    ///
    /// - Throws: `corrupt` if the entry cannot be decoded.
    public mutating func append(_ payload: [UInt8]?, at index: UInt64) throws(StoreError) {
        precondition(index == self.header.last + 1, "entries are read in order")
        self.header.last = index
        guard let payload else { return }
        switch payload.first.flatMap(PartitionCommand.Kind.init(rawValue:)) {
        case .dated:
            self.body.writeVarint(index - self.header.after)
            self.body.writeSizedBytes(payload)
        case .archive:
            guard case .archive(.reached(let watermark, _)) = try PartitionCommand(payload) else {
                return
            }
            self.header.watermark = max(self.header.watermark, watermark)
        case .transfer:
            if case .transfer(.closed) = try PartitionCommand(payload) {
                self.header.isClosing = true
            }
        default: break
        }
    }

    // MARK: Bytes

    public var encoded: [UInt8] {
        var header = ByteWriter(reserving: 96)
        header.writeU16(FormatVersions.backups)
        self.header.range.encode(into: &header)
        header.writeList(self.header.parents) { $0.writePartitionID($1) }
        header.writeVarint(self.header.start)
        header.writeVarint(self.header.after)
        header.writeVarint(self.header.last)
        header.writeU64(self.header.watermark.nanoseconds)
        header.writeBool(self.header.isClosing)
        var writer = ByteWriter(reserving: header.bytes.count + self.bodyBytes + 32)
        writer.writeU32(UInt32(header.bytes.count))
        writer.writeU32(UInt32(self.bodyBytes))
        writer.writeRawBytes(header.bytes)
        writer.writeU32(CRC32.checksum(writer.bytes))
        writer.writeRawBytes(self.body.bytes)
        writer.writeU32(CRC32.checksum(self.body.bytes))
        writer.writeU32(UInt32(writer.bytes.count + Self.tailBytes))
        return writer.bytes
    }

    /// Decodes the head and total lengths from a block's first ``leadBytes``; nil if they are
    /// invalid.
    public static func decodeLengths(_ lead: [UInt8]) -> (head: Int, whole: Int)? {
        var reader = ByteReader(lead)
        guard let header = try? Int(reader.readU32()), let body = try? Int(reader.readU32()),
            header + body <= Self.bytesMax
        else { return nil }
        let head = Self.leadBytes + header + Self.checkBytes
        return (head, head + body + Self.checkBytes + Self.tailBytes)
    }

    /// Decodes a block's header, or returns nil if it is truncated or corrupt.
    public static func decodeHeader(_ bytes: [UInt8]) -> Header? {
        guard let (head, _) = self.decodeLengths(bytes), self.hasValidChecksum(bytes, in: 0..<head)
        else { return nil }
        var reader = ByteReader(bytes, in: Self.leadBytes..<head)
        do throws(DecodingError) {
            guard FormatVersions.own.canRead(Int(try reader.readU16())) else { return nil }
            return Header(
                range: try KeyRange(from: &reader),
                parents: try reader.readList { reader throws(DecodingError) in
                    try reader.readPartitionID()
                },
                start: try reader.readVarint(),
                after: try reader.readVarint(),
                last: try reader.readVarint(),
                watermark: try reader.readWallTime(),
                isClosing: try reader.readBool()
            )
        } catch {
            return nil
        }
    }

    /// Decodes a block, or returns nil if it is truncated or corrupt.
    public init?(_ bytes: [UInt8]) {
        guard let header = Self.decodeHeader(bytes), let (head, whole) = Self.decodeLengths(bytes),
            Self.hasValidChecksum(bytes, in: head..<whole - Self.tailBytes)
        else { return nil }
        self.header = header
        self.body.bytes = Array(bytes[head..<whole - Self.tailBytes - Self.checkBytes])
    }

    /// Whether a byte range ends with the checksum of its preceding bytes.
    private static func hasValidChecksum(_ bytes: [UInt8], in range: Range<Int>) -> Bool {
        precondition(range.count >= Self.checkBytes, "a checked range includes its checksum")
        guard range.upperBound <= bytes.count else { return false }
        let checked = range.dropLast(Self.checkBytes)
        var reader = ByteReader(bytes, in: checked.upperBound..<range.upperBound)
        let sum = bytes[checked].withUnsafeBytes { CRC32.checksum($0) }
        return (try? reader.readU32()) == sum
    }

    // MARK: Changes

    /// Visits the changes of the entries after `index`, in order.
    ///
    /// - Throws: `corrupt` if an entry cannot be decoded.
    public func forEachChange(after index: UInt64, _ visit: (ArchivedChange) -> Void)
        throws(StoreError)
    {
        var reader = ByteReader(self.body.bytes)
        while !reader.isAtEnd {
            guard let offset = try? reader.readVarint(), let payload = try? reader.readSizedBytes(),
                let restoreTime = PartitionCommand.restoreTime(of: payload),
                offset <= .max - self.header.after
            else { throw .corrupt("an archived entry after \(self.header.after)") }
            guard self.header.after + offset > index else { continue }
            func visitChange(_ key: ItemKey, _ record: ItemRecord, _ deltas: PartitionStatsDelta) {
                visit(
                    ArchivedChange(
                        key: key,
                        restoreTime: restoreTime,
                        record: record,
                        deltas: deltas
                    )
                )
            }
            switch try PartitionCommand(payload) {
            case .write(let write): visitChange(write.key, write.record, write.deltas)
            case .transaction(let command):
                for write in command.writes { visitChange(write.key, write.record, write.deltas) }
            case .remoteBatch(let batch):
                for winner in batch.winners {
                    visitChange(winner.key, winner.record, winner.deltas)
                }
            default: break
            }
        }
    }
}

/// A new version of an item and the earliest restore time that includes it.
public struct ArchivedChange: Sendable {
    public let key: ItemKey
    public let restoreTime: WallTime
    let record: ItemRecord
    let deltas: PartitionStatsDelta

    /// Nil for a deletion.
    public var item: Item? { self.record.item }
    /// The change in item count and total size.
    public var growth: (items: Int, bytes: Int) { (self.deltas.items, self.deltas.size) }
}
