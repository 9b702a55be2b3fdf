import ControlAPI
public import Primitives
public import Throttling

/// A table or a global index and what it may use, as its region's catalog has it.
public struct CapacityResource: Equatable {
    /// Of its reads or its writes, in units a second.
    public struct Terms: Equatable {
        /// In force; zero on demand.
        public var provisioned: UInt64
        var warm: UInt64
        public var maximum: UInt64?

        fileprivate init(_ capacity: NodeAPI.Resource.Capacity) {
            (self.provisioned, self.warm) = (capacity.provisioned, capacity.warm)
            // A negative maximum means none.
            self.maximum = capacity.maximum.flatMap { UInt64(exactly: $0) }
        }
    }

    public var subject: UsageSubject
    public var status: String
    public var isOnDemand: Bool
    public var reads: Terms
    public var writes: Terms
    var tableClass: String
    public var isGlobal: Bool
    public var streamLabel: String?
    /// The names of the attributes.
    public var partitionKey: [String]
    var sortKey: [String]
    public var insightRules: [String]

    init(_ entry: NodeAPI.Resource, in region: String) {
        self.subject = UsageSubject(region: region, table: entry.table, index: entry.index)
        (self.status, self.isOnDemand) = (entry.status, entry.isOnDemand)
        (self.reads, self.writes) = (Terms(entry.reads), Terms(entry.writes))
        (self.isGlobal, self.streamLabel) = (entry.isGlobal, entry.streamLabel)
        (self.partitionKey, self.sortKey) = (entry.partitionKey, entry.sortKey)
        (self.tableClass, self.insightRules) = (entry.class, entry.insightRules)
    }

    public var provisioned: (reads: UInt64, writes: UInt64) {
        (self.reads.provisioned, self.writes.provisioned)
    }

    public subscript(use: CapacityUse) -> Terms { use == .read ? self.reads : self.writes }

    /// On demand what it takes before it has had a peak: it may have grown since.
    func allowance(_ use: CapacityUse) -> Allowance {
        self.isOnDemand
            ? .onDemand(warm: self[use].warm, peak: 0, maximum: self[use].maximum)
            : .provisioned(self[use].provisioned)
    }
}

extension CapacityScale {
    /// What CloudWatch counts for half a unit: in a model a request stands for many.
    public var unitsPerHalfUnit: Double { Double(self.microunitsPerHalfUnit) / 1e6 }
}
