public import GlobalReplication
public import Primitives
public import Throttling

/// Who has used capacity, or was refused it.
public enum UsageSource: Sendable {
    case client
    /// Another region's changes.
    case replication
    /// A table's changes, in one of its global indexes.
    case index
}

/// How many values there were, their sum, and the least and the greatest of them.
public struct UsageTally: Equatable, Sendable {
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

/// What a node has counted of one partition, or of a table or global index as a whole.
public struct UsageCell: Sendable {
    public struct Throttles: Equatable, Sendable {
        public let use: CapacityUse
        public let cause: ThrottleCause
        public internal(set) var count: UInt64
    }

    /// Of one other region's changes.
    public struct Arrivals: Sendable {
        public let source: RegionID
        public internal(set) var bytes: UInt64 = 0
        public internal(set) var lags = Histogram()
    }

    /// Of the table or the index.
    public let id: TableID
    public let partition: PartitionID?
    /// Empty when the catalog did not know it any more.
    public internal(set) var table = ""
    public internal(set) var index: String?
    /// The partition's among those of its table, from one; nil when it served no more.
    public internal(set) var place: Int?

    /// In half units, as are the next two.
    public internal(set) var reads = UsageTally()
    public internal(set) var writes = UsageTally()
    /// Writes of other regions.
    public internal(set) var replicated = UsageTally()
    public internal(set) var throttles: [Throttles] = []

    /// Items that their time to live has deleted.
    public internal(set) var expired: UInt64 = 0
    /// What calls of GetRecords have returned.
    public internal(set) var records = UsageTally()
    public internal(set) var recordBytes = UsageTally()
    public internal(set) var arrivals: [Arrivals] = []

    mutating func place(ofArrivalsFrom source: RegionID) -> Int {
        if let known = self.arrivals.firstIndex(where: { $0.source == source }) { return known }
        self.arrivals.append(Arrivals(source: source))
        return self.arrivals.count - 1
    }
}
