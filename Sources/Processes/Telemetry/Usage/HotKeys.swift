public import ControlAPI
public import Primitives

/// What is known of the hottest keys of a table or an index, put together from nodes and times.
///
/// Each list that goes in names some keys and a bound for all others. So every key has bounds that
/// hold: it weighs what was seen of it, and at most what the lists that lack it may have left out.
public struct HotKeys: Equatable, Sendable {
    /// By the names of Contributor Insights.
    public enum Rule: String, Sendable {
        case accessedKeys = "PKC"
        case accessedItems = "SKC"
        case throttledKeys = "PKT"
        case throttledItems = "SKT"

        /// Else it weighs refusals, one each; accesses are in half units.
        public var isOfAccesses: Bool { self == .accessedKeys || self == .accessedItems }
        public var isOfItems: Bool { self == .accessedItems || self == .throttledItems }
    }

    public struct Key: Equatable, Sendable {
        public let text: String
        /// Where it lay last.
        public fileprivate(set) var partition: Int?
        public fileprivate(set) var reads: UInt64 = 0
        public fileprivate(set) var writes: UInt64 = 0
        /// What it weighs at least; of accesses a write counts for three reads.
        public fileprivate(set) var least: UInt64 = 0
        /// And so much more at most.
        public fileprivate(set) var error: UInt64 = 0

        fileprivate mutating func merge(_ other: Key) {
            self.partition = other.partition ?? self.partition
            self.reads &+= other.reads
            self.writes &+= other.writes
            self.least &+= other.least
            self.error &+= other.error
        }
    }

    /// The weight of all keys; exact.
    public private(set) var total: UInt64 = 0
    /// No key that is not here weighs more.
    public private(set) var othersMax: UInt64 = 0
    /// There were at least so many keys.
    public private(set) var keyCount: UInt64 = 0
    private var keys: [String: Key] = [:]

    public init() {}

    /// As a node tells them.
    public init(_ list: NodeAPI.Usage.Ranking, _ rule: Rule) {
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
                    least: reads &+ writes &* (rule.isOfAccesses ? 3 : 1),
                    error: entry.error ?? 0
                )
            )
        }
    }

    public var count: Int { self.keys.count }

    public subscript(text: String) -> Key? { self.keys[text] }

    /// What is known to weigh most comes first.
    public var hottest: [Key] {
        self.keys.values.sorted { ($1.least, $0.text) < ($0.least, $1.text) }
    }

    /// Adds those of another node or a later time.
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

    /// Keeps so many.
    public mutating func trim(to count: Int) {
        guard self.keys.count > count else { return }
        for key in self.hottest.dropFirst(count) {
            self.othersMax = max(self.othersMax, key.least &+ key.error)
            self.keys[key.text] = nil
        }
    }
}

extension HotKeys {
    /// Appends a compact, lossless encoding.
    public func encode(into writer: inout ByteWriter) {
        for number in [self.total, self.othersMax, self.keyCount, UInt64(self.keys.count)] {
            writer.varint(number)
        }
        for key in self.keys.values {
            writer.string(key.text)
            writer.bool(key.partition != nil)
            if let partition = key.partition {
                writer.varint(UInt64(truncatingIfNeeded: partition))
            }
            for number in [key.reads, key.writes, key.least, key.error] { writer.varint(number) }
        }
    }

    /// Reads the result of ``encode(into:)``.
    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.total = try reader.varint()
        self.othersMax = try reader.varint()
        self.keyCount = try reader.varint()
        for _ in 0..<(try reader.count()) {
            var key = Key(text: try reader.string())
            if try reader.bool() { key.partition = Int(truncatingIfNeeded: try reader.varint()) }
            (key.reads, key.writes) = (try reader.varint(), try reader.varint())
            (key.least, key.error) = (try reader.varint(), try reader.varint())
            self.keys[key.text] = key
        }
    }
}
