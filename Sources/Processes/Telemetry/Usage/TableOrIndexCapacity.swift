import ControlAPI
public import Primitives
public import Throttling

/// A table or global secondary index with its capacity settings, from its region's catalog.
public struct TableOrIndexCapacity: Equatable {
    /// The read or write capacity, in units per second.
    public struct Settings: Equatable {
        /// The current provisioned capacity; zero in on-demand mode.
        public var provisioned: UInt64
        var warm: UInt64
        public var maximum: UInt64?

        fileprivate init(_ capacity: NodeAPI.TableOrIndexInfo.Capacity) {
            (self.provisioned, self.warm) = (capacity.provisioned, capacity.warm)
            // A negative maximum means none.
            self.maximum = capacity.maximum.flatMap { UInt64(exactly: $0) }
        }
    }

    public var subject: TableOrIndexID
    public var status: String
    public var isOnDemand: Bool
    public var reads: Settings
    public var writes: Settings
    var tableClass: String
    public var isGlobal: Bool
    public var streamLabel: String?
    /// The names of the key attributes.
    public var partitionKey: [String]
    var sortKey: [String]
    public var insightRules: [String]

    init(_ entry: NodeAPI.TableOrIndexInfo, in region: String) {
        self.subject = TableOrIndexID(region: region, table: entry.table, index: entry.index)
        (self.status, self.isOnDemand) = (entry.status, entry.isOnDemand)
        (self.reads, self.writes) = (Settings(entry.reads), Settings(entry.writes))
        (self.isGlobal, self.streamLabel) = (entry.isGlobal, entry.streamLabel)
        (self.partitionKey, self.sortKey) = (entry.partitionKey, entry.sortKey)
        (self.tableClass, self.insightRules) = (entry.class, entry.insightRules)
    }

    public var provisioned: (reads: UInt64, writes: UInt64) {
        (self.reads.provisioned, self.writes.provisioned)
    }

    public subscript(use: CapacityKind) -> Settings { use == .read ? self.reads : self.writes }

    /// Returns the limit; in on-demand mode it is the initial one, which peaks may have raised.
    func capacityLimit(for use: CapacityKind) -> CapacityLimit {
        self.isOnDemand
            ? .onDemand(warm: self[use].warm, peak: 0, maximum: self[use].maximum)
            : .provisioned(self[use].provisioned)
    }
}

extension CapacityScaleFactor {
    /// The units that CloudWatch counts per half unit; at scale, one request stands for many.
    public var unitsPerHalfUnit: Double { Double(self.microunitsPerHalfUnit) / 1e6 }
}
