public import Primitives

/// What stands for one partition of the service: a partition, or a part of its keys' hashes.
public struct RangeID: Equatable, Sendable {
    let partition: PartitionID
    let slice: UInt8

    public init(_ partition: PartitionID, slice: UInt8) {
        self.partition = partition
        self.slice = slice
    }

    var number: UInt64 { self.partition.number &<< 8 | UInt64(self.slice) }
}

/// What the nodes of a region tell each other of capacity, in millionths of a unit.
public struct CapacityNews: Equatable, Sendable {
    public enum Kind: UInt8, Sendable {
        /// To the keeper: what the sender has taken.
        case spending
        /// From the keeper: what is left.
        case levels
    }

    public struct Range: Equatable, Sendable {
        let id: RangeID
        let amount: Int64

        public init(_ id: RangeID, _ amount: Int64) {
            self.id = id
            self.amount = amount
        }
    }

    public struct Entry: Equatable, Sendable {
        public let table: TableID
        public let use: CapacityUse
        let whole: Int64
        /// The previous peak, in units a second.
        let peak: UInt64
        public var ranges: [Range] = []

        public init(_ table: TableID, _ use: CapacityUse, whole: Int64, peak: UInt64) {
            self.table = table
            self.use = use
            self.whole = whole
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
        writer.u8(self.kind.rawValue)
        writer.varint(UInt64(self.entries.count))
        for entry in self.entries {
            writer.varint(entry.table.number)
            writer.u8(entry.use.rawValue)
            writer.u64(UInt64(bitPattern: entry.whole))
            writer.varint(entry.peak)
            writer.varint(UInt64(entry.ranges.count))
            for range in entry.ranges {
                writer.partition(range.id.partition)
                writer.u8(range.id.slice)
                writer.u64(UInt64(bitPattern: range.amount))
            }
        }
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind: Kind = try reader.choice()
        var entries: [Entry] = []
        for _ in 0..<(try reader.count()) {
            var entry = Entry(
                TableID(try reader.varint()),
                try reader.choice(),
                whole: try Self.amount(&reader),
                peak: try reader.varint()
            )
            for _ in 0..<(try reader.count()) {
                let id = RangeID(try reader.partition(), slice: try reader.u8())
                entry.ranges.append(Range(id, try Self.amount(&reader)))
            }
            entries.append(entry)
        }
        self.init(kind, entries)
    }

    private static func amount(_ reader: inout ByteReader) throws(DecodingError) -> Int64 {
        let amount = Int64(bitPattern: try reader.u64())
        guard amount.magnitude <= Self.amountMax else { throw DecodingError(offset: reader.offset) }
        return amount
    }
}
