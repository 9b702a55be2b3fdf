public import DataModel
public import Primitives

/// `IndexStatus`.
public enum IndexStatus: UInt8, Equatable, Sendable, CaseIterable {
    case creating, updating, deleting, active
}

/// The maximum on-demand throughput of a table or index; nil means unlimited.
public struct OnDemandThroughput: Equatable, Sendable {
    public var readUnitsMax: Int?
    public var writeUnitsMax: Int?

    public init(readUnitsMax: Int? = nil, writeUnitsMax: Int? = nil) {
        self.readUnitsMax = readUnitsMax
        self.writeUnitsMax = writeUnitsMax
    }
}

/// The throughput that a table or index can serve instantly.
public struct WarmThroughput: Equatable, Sendable {
    public var readUnits: UInt64
    public var writeUnits: UInt64

    public init(readUnits: UInt64, writeUnits: UInt64) {
        self.readUnits = readUnits
        self.writeUnits = writeUnits
    }

    /// The warm throughput of a new on-demand table or index.
    public static let newOnDemand = WarmThroughput(readUnits: 12_000, writeUnits: 4_000)
}

/// A global secondary index or a vector index, as the catalog keeps it.
public struct IndexRecord: Equatable, Sendable {
    /// The index's ID in the partition map, which is region-local and never reused.
    public var id = TableID(0)
    public var definition: IndexDefinition
    public var status = IndexStatus.creating
    /// Whether the index was added to an existing table and therefore needs a backfill.
    public var isAdded = false
    public var throughput: ProvisionedThroughput
    public var onDemand: OnDemandThroughput?
    public var warm: WarmThroughput?
    public var capacity = CapacityState()

    public init(
        definition: IndexDefinition,
        throughput: ProvisionedThroughput = .none,
        onDemand: OnDemandThroughput? = nil,
        warm: WarmThroughput? = nil
    ) {
        self.definition = definition
        self.throughput = throughput
        self.onDemand = onDemand
        self.warm = warm
    }

    public var name: String { self.definition.name }
    public var isVector: Bool { self.definition.vector != nil }

    public var isQueryable: Bool { self.status == .active || self.status == .updating }
}
