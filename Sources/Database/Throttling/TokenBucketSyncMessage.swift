public import Primitives

/// The key range that emulates one DynamoDB partition: a partition or a slice of its hashes.
public struct ThrottleRangeID: Equatable, Sendable {
    let partition: PartitionID
    let slice: UInt8

    public init(_ partition: PartitionID, slice: UInt8) {
        self.partition = partition
        self.slice = slice
    }

    var number: UInt64 { self.partition.number &<< 8 | UInt64(self.slice) }
}

/// A message that synchronizes token buckets among a region's nodes, in microunits.
public struct TokenBucketSyncMessage: Equatable, Sendable {
    public enum Kind: UInt8, Sendable {
        /// The sender's spending, sent to the buckets' owner.
        case spending
        /// The remaining capacity, sent by the owner.
        case levels
    }

    public struct KeyRangeTokens: Equatable, Sendable {
        let id: ThrottleRangeID
        let amount: Int64

        public init(_ id: ThrottleRangeID, _ amount: Int64) {
            self.id = id
            self.amount = amount
        }
    }

    public struct Entry: Equatable, Sendable {
        public let table: TableID
        public let use: CapacityKind
        let total: Int64
        /// The previous peak, in units a second.
        let peak: UInt64
        public var ranges: [KeyRangeTokens] = []

        public init(_ table: TableID, _ use: CapacityKind, total: Int64, peak: UInt64) {
            self.table = table
            self.use = use
            self.total = total
            self.peak = peak
        }
    }

    /// Far more than any bucket holds, and little enough to be added up.
    static let amountMax: Int64 = 1 << 60

    public let kind: Kind
    public let entries: [Entry]

    public init(_ kind: Kind, _ entries: [Entry]) {
        self.kind = kind
        self.entries = entries
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.kind.rawValue)
        writer.writeVarint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.writeVarint(entry.table.number)
            writer.writeU8(entry.use.rawValue)
            writer.writeU64(UInt64(bitPattern: entry.total))
            writer.writeVarint(entry.peak)
            writer.writeVarint(UInt64(entry.ranges.count))
            for range in entry.ranges {
                writer.writePartitionID(range.id.partition)
                writer.writeU8(range.id.slice)
                writer.writeU64(UInt64(bitPattern: range.amount))
            }
        }
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind: Kind = try reader.readEnum()
        var entries: [Entry] = []
        for _ in 0..<(try reader.readCount()) {
            var entry = Entry(
                TableID(try reader.readVarint()),
                try reader.readEnum(),
                total: try Self.decodeAmount(from: &reader),
                peak: try reader.readVarint()
            )
            for _ in 0..<(try reader.readCount()) {
                let id = ThrottleRangeID(try reader.readPartitionID(), slice: try reader.readU8())
                entry.ranges.append(KeyRangeTokens(id, try Self.decodeAmount(from: &reader)))
            }
            entries.append(entry)
        }
        self.init(kind, entries)
    }

    private static func decodeAmount(from reader: inout ByteReader) throws(DecodingError) -> Int64 {
        let amount = Int64(bitPattern: try reader.readU64())
        guard amount.magnitude <= Self.amountMax else { throw DecodingError(offset: reader.offset) }
        return amount
    }
}
