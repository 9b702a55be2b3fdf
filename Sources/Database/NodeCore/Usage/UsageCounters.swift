public import GlobalReplication
public import Primitives
public import Throttling

/// The source of consumed or throttled capacity.
public enum CapacityUsageSource: Sendable {
    case client
    /// Another region's changes.
    case replication
    /// A table's changes, in one of its global indexes.
    case index
}

/// The count, sum, minimum and maximum of a series of values.
public struct UsageStatistic: Equatable, Sendable {
    public private(set) var count: UInt64 = 0
    public private(set) var sum: UInt64 = 0
    public private(set) var min = UInt64.max
    public private(set) var max: UInt64 = 0

    @inline(__always)
    mutating func add(_ value: UInt64) {
        self.count &+= 1
        self.sum &+= value
        self.min = Swift.min(self.min, value)
        self.max = Swift.max(self.max, value)
    }
}

/// A node's usage counters for one partition, or for a whole table or global index.
public struct UsageCounters: Sendable {
    public struct ThrottleCount: Equatable, Sendable {
        public let use: CapacityKind
        public let cause: ThrottleCause
        public internal(set) var count: UInt64
    }

    /// The changes received from one other region.
    public struct InboundReplication: Sendable {
        public let source: RegionID
        public internal(set) var bytes: UInt64 = 0
        public internal(set) var lags = Histogram()
    }

    /// The ID of the table or index.
    public let id: TableID
    public let partition: PartitionID?
    /// The table's name, or empty if the catalog no longer listed it.
    public internal(set) var table = ""
    public internal(set) var index: String?
    /// The partition's one-based position in its table, or nil if it no longer served.
    public internal(set) var ordinal: Int?

    /// The read capacity in half units; `writes` and `replicated` use the same unit.
    public internal(set) var reads = UsageStatistic()
    public internal(set) var writes = UsageStatistic()
    /// Writes of other regions.
    public internal(set) var replicated = UsageStatistic()
    public internal(set) var throttles: [ThrottleCount] = []

    /// The number of items that TTL deleted.
    public internal(set) var expired: UInt64 = 0
    /// The number of records returned per GetRecords call.
    public internal(set) var records = UsageStatistic()
    public internal(set) var recordBytes = UsageStatistic()
    public internal(set) var arrivals: [InboundReplication] = []

    mutating func inboundStatsIndex(for source: RegionID) -> Int {
        if let known = self.arrivals.firstIndex(where: { $0.source == source }) { return known }
        self.arrivals.append(InboundReplication(source: source))
        return self.arrivals.count - 1
    }
}
