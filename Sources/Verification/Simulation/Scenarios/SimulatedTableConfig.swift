import DataModel
public import Primitives

/// The table's TTL, stream and indexes, some of which are created or dropped under load.
public struct SimulatedTableConfig: Equatable, Sendable {
    /// An index and the period in which it should exist.
    public struct Index: Equatable, Sendable {
        public var kind: IndexKind
        public var projection: Projection
        /// The creation time after clients start, or nil if the table is created with the index.
        public var createdAt: Nanoseconds?
        /// The deletion time after clients start, or nil for never.
        public var droppedAt: Nanoseconds?

        public init(_ kind: IndexKind, _ projection: Projection) {
            self.kind = kind
            self.projection = projection
        }

        func shouldExist(at time: Nanoseconds) -> Bool {
            self.createdAt ?? 0 <= time && time < self.droppedAt ?? .max
        }
    }

    /// The attributes that an index holds besides its keys.
    public enum Projection: String, CaseIterable, Sendable {
        case all, keys, include
    }

    /// Items that expire.
    public struct TimeToLive: Equatable, Sendable {
        /// How often each partition looks for expired items.
        public var period: Nanoseconds
        /// The percentage of writes that set an expiry; all others remove it.
        public var percent: UInt64

        public init(period: Nanoseconds, percent: UInt64) {
            self.period = period
            self.percent = percent
        }
    }

    /// A stream whose shards roll over at a given age.
    public struct Stream: Equatable, Sendable {
        public var hasOldImages: Bool
        public var shardAge: Nanoseconds
        /// The retention period, or nil for the entire run.
        public var keptFor: Nanoseconds?
        /// The regions whose streams call a function; nil for all.
        public var triggerRegions: [Int]?
        /// The function always fails on one in this many changes, or on none if nil.
        public var poisonsOneOf: UInt64?
        /// The mapping has filters on metadata, tags, no retries and a failure destination.
        public var isFiltered = false
        /// A Kinesis destination rejects one of so many changes; nil without a destination.
        public var kinesisRejectsOneOf: UInt64?

        public init(hasOldImages: Bool, shardAge: Nanoseconds, keptFor: Nanoseconds?) {
            self.hasOldImages = hasOldImages
            self.shardAge = shardAge
            self.keptFor = keptFor
        }
    }

    /// Whether several items share each partition key, as local indexes require.
    public var hasSortKey = false
    public var indexes: [Index] = []
    public var timeToLive: TimeToLive?
    /// The table's stream, if any.
    public var stream: Stream?
    /// Records that one part of an index's backfill reads: the fewer, the longer it takes.
    public var backfillRecords: UInt64 = 512

    public init() {}

    /// Whether the table has nothing but items.
    public var isPlain: Bool {
        !self.hasSortKey && self.indexes.isEmpty && self.timeToLive == nil && self.stream == nil
    }

    func hasTrigger(in region: Int) -> Bool {
        self.stream.map { $0.triggerRegions?.contains(region) ?? true } ?? false
    }

    var hasLocalIndexes: Bool { self.indexes.contains { $0.kind.isLocal } }

    var schema: KeySchema {
        KeySchema(
            partitionKey: KeyAttribute(name: AttributeNames.partition, type: .string),
            sortKey: self.hasSortKey ? KeyAttribute(name: AttributeNames.sort, type: .string) : nil
        )
    }

    /// The names of the attributes that the table's workload uses.
    enum AttributeNames {
        static let partition = Array("p".utf8)
        static let sort = Array("r".utf8)
        static let write = Array("w".utf8)
        static let counter = Array("n".utf8)
        static let padding = Array("x".utf8)
        static let expiry = Array("e".utf8)
        static let group = Array("g".utf8)
        static let rank = Array("s".utf8)
        static let height = Array("h".utf8)
        static let local = Array("l".utf8)
    }
}

/// The indexes that a workload's table can have.
public enum IndexKind: String, CaseIterable, Sendable {
    /// Local, by a number.
    case local
    /// Global, by a text and a number.
    case group
    /// Global, by a number alone.
    case height
    /// Global, with a key of several attributes.
    case pair

    public var isLocal: Bool { self == .local }
}

extension SimulatedTableConfig.Index {
    var definition: IndexDefinition {
        let text = { (name: [UInt8]) in KeyAttribute(name: name, type: .string) }
        let number = { (name: [UInt8]) in KeyAttribute(name: name, type: .number) }
        let names = SimulatedTableConfig.AttributeNames.self
        let keys: IndexKeys
        switch self.kind {
        case .local:
            keys = IndexKeys(partition: [text(names.partition)], sort: [number(names.local)])
        case .group: keys = IndexKeys(partition: [text(names.group)], sort: [number(names.rank)])
        case .height: keys = IndexKeys(partition: [number(names.height)], sort: [])
        case .pair:
            keys = IndexKeys(
                partition: [text(names.group), number(names.height)],
                sort: [number(names.rank), number(names.local)]
            )
        }
        let projection: IndexProjection
        switch self.projection {
        case .all: projection = .all
        case .keys: projection = .keysOnly
        case .include: projection = .include([names.counter])
        }
        return IndexDefinition(name: self.kind.rawValue, keys: keys, projection: projection)
    }

    /// Returns an item's expected index entry, if any, computed independently of the core.
    func expectedEntry(of item: AttributeMap, hasSortKey: Bool) -> AttributeMap? {
        let names = SimulatedTableConfig.AttributeNames.self
        let keys: [[UInt8]]
        switch self.kind {
        case .local: keys = [names.partition, names.local]
        case .group: keys = [names.group, names.rank]
        case .height: keys = [names.height]
        case .pair: keys = [names.group, names.height, names.rank, names.local]
        }
        guard keys.allSatisfy({ item[$0] != nil }) else { return nil }
        var shown = keys + [names.partition]
        if hasSortKey { shown.append(names.sort) }
        switch self.projection {
        case .all: return item
        case .keys: break
        case .include: shown.append(names.counter)
        }
        var entry = AttributeMap()
        for name in shown { entry[name] = item[name] }
        return entry
    }
}

/// The index keys and expiry that one write sets or removes.
///
/// They derive from the write's number alone, so that no other draw is shifted.
struct IndexAndTTLAttributes {
    var present: [(name: [UInt8], value: AttributeValue)] = []
    var absent: [[UInt8]] = []
    /// The second since 1970 at which the item expires.
    private(set) var expiry: Int?

    /// Some updates leave all index keys as they are; `second` is the true time, since 1970.
    init(_ plan: SimulatedTableConfig, write: UInt64, isUpdate: Bool, second: Int) {
        guard !plan.isPlain else { return }
        var random = SplitMix64(seed: write &* 0x9E6C_63D0_876A_9A35 ^ 0x1DE7)
        let names = SimulatedTableConfig.AttributeNames.self
        if !plan.indexes.isEmpty {
            let keepsKeys = random.randomBool(1, outOf: 4)
            let group = random.next(below: 4)
            let numbers = (0..<3).map { _ in Int(random.next(below: 10)) }
            let isSparse = (0..<4).map { _ in random.randomBool(1, outOf: 5) }
            let values: [AttributeValue] =
                [.string(Array("g\(group)".utf8))] + numbers.map { .number(DecimalNumber($0)) }
            let keys = [names.group, names.rank, names.height, names.local]
            if !isUpdate || !keepsKeys {
                for (position, name) in keys.enumerated() {
                    self.setAttribute(name, to: isSparse[position] ? nil : values[position])
                }
            }
        }
        guard let timeToLive = plan.timeToLive else { return }
        let expires = random.randomBool(timeToLive.percent, outOf: 100)
        // Some have expired already, so long ago that no region waits for another.
        let after = Int(random.next(below: 80)) - 60
        if expires { self.expiry = second + after }
        self.setAttribute(names.expiry, to: self.expiry.map { .number(DecimalNumber($0)) })
    }

    private mutating func setAttribute(_ name: [UInt8], to value: AttributeValue?) {
        if let value {
            self.present.append((name, value))
        } else {
            self.absent.append(name)
        }
    }
}
