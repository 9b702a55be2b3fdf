public import ControlAPI
public import Primitives

/// The hottest keys of a table or index, merged across nodes and time.
///
/// Each input lists some keys and an upper bound for all others. A key's weight is therefore at
/// least its observed weight, and at most that plus the bounds of the lists that omit it.
public struct HotKeys: Equatable, Sendable {
    /// The kinds of ranking, with their Contributor Insights codes.
    public enum RankingKind: String, Sendable {
        case accessedKeys = "PKC"
        case accessedItems = "SKC"
        case throttledKeys = "PKT"
        case throttledItems = "SKT"

        /// Whether the weights are accesses in half units; otherwise they count throttled requests.
        public var countsAccesses: Bool { self == .accessedKeys || self == .accessedItems }
        public var isPerItem: Bool { self == .accessedItems || self == .throttledItems }
    }

    public struct Key: Equatable, Sendable {
        public let text: String
        /// The partition that last held the key.
        public fileprivate(set) var partition: Int?
        public fileprivate(set) var reads: UInt64 = 0
        public fileprivate(set) var writes: UInt64 = 0
        /// A lower bound on the key's weight; for accesses, a write counts as three reads.
        public fileprivate(set) var minWeight: UInt64 = 0
        /// The most by which the true weight can exceed ``minWeight``.
        public fileprivate(set) var error: UInt64 = 0

        fileprivate mutating func merge(_ other: Key) {
            self.partition = other.partition ?? self.partition
            self.reads &+= other.reads
            self.writes &+= other.writes
            self.minWeight &+= other.minWeight
            self.error &+= other.error
        }
    }

    /// The weight of all keys; exact.
    public private(set) var total: UInt64 = 0
    /// An upper bound on the weight of any unlisted key.
    public private(set) var othersMax: UInt64 = 0
    /// A lower bound on the number of distinct keys.
    public private(set) var keyCount: UInt64 = 0
    private var keys: [String: Key] = [:]

    public init() {}

    /// Converts a node's ranking.
    public init(_ list: NodeAPI.UsageMetrics.TopKeysReport, _ rule: RankingKind) {
        self.total = list.total
        self.othersMax = list.othersMax
        self.keyCount = list.keyCount
        for entry in list.keys {
            let (text, reads, writes) = (entry.key, entry.reads ?? 0, entry.writes ?? 0)
            self.keys[text, default: Key(text: text)].merge(
                Key(
                    text: text,
                    partition: entry.partition,
                    reads: reads,
                    writes: writes,
                    minWeight: reads &+ writes &* (rule.countsAccesses ? 3 : 1),
                    error: entry.error ?? 0
                )
            )
        }
    }

    public var count: Int { self.keys.count }

    public subscript(text: String) -> Key? { self.keys[text] }

    /// The keys, in descending order of their lower bounds.
    public var hottest: [Key] {
        self.keys.values.sorted { ($1.minWeight, $0.text) < ($0.minWeight, $1.text) }
    }

    /// Merges the keys of another node or a later period.
    public mutating func merge(_ other: HotKeys) {
        if other.othersMax > 0 {
            for text in Array(self.keys.keys) where other.keys[text] == nil {
                self.keys[text]?.error &+= other.othersMax
            }
        }
        for (text, key) in other.keys {
            let unseen = Key(text: text, error: self.othersMax)
            self.keys[text, default: unseen].merge(key)
        }
        self.total &+= other.total
        self.othersMax &+= other.othersMax
        self.keyCount = max(self.keyCount, other.keyCount, UInt64(self.keys.count))
    }

    /// Keeps only the `count` hottest keys.
    public mutating func trim(to count: Int) {
        guard self.keys.count > count else { return }
        for key in self.hottest.dropFirst(count) {
            self.othersMax = max(self.othersMax, key.minWeight &+ key.error)
            self.keys[key.text] = nil
        }
    }
}

extension HotKeys {
    /// Appends a compact, lossless encoding.
    public func encode(into writer: inout ByteWriter) {
        for number in [self.total, self.othersMax, self.keyCount, UInt64(self.keys.count)] {
            writer.writeVarint(number)
        }
        for key in self.keys.values {
            writer.writeString(key.text)
            writer.writeBool(key.partition != nil)
            if let partition = key.partition {
                writer.writeVarint(UInt64(truncatingIfNeeded: partition))
            }
            for number in [key.reads, key.writes, key.minWeight, key.error] {
                writer.writeVarint(number)
            }
        }
    }

    /// Reads the result of ``encode(into:)``.
    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.total = try reader.readVarint()
        self.othersMax = try reader.readVarint()
        self.keyCount = try reader.readVarint()
        for _ in 0..<(try reader.readCount()) {
            var key = Key(text: try reader.readString())
            if try reader.readBool() {
                key.partition = Int(truncatingIfNeeded: try reader.readVarint())
            }
            (key.reads, key.writes) = (try reader.readVarint(), try reader.readVarint())
            (key.minWeight, key.error) = (try reader.readVarint(), try reader.readVarint())
            self.keys[key.text] = key
        }
    }
}
