public import DataModel
public import DynamoAPI
public import GlobalReplication
public import Primitives

/// The settings that UpdateTable can change, other than the regions.
public struct TableSettings: Equatable, Sendable {
    public var billingMode: BillingMode
    public var payPerRequestSince: WallTime?
    public var throughput: ProvisionedThroughput
    public var stream: StreamDescription?
    public var tableClass: TableClass?
    public var isDeletionProtected: Bool

    public init(
        billingMode: BillingMode,
        payPerRequestSince: WallTime? = nil,
        throughput: ProvisionedThroughput,
        stream: StreamDescription? = nil,
        tableClass: TableClass? = nil,
        isDeletionProtected: Bool = false
    ) {
        self.billingMode = billingMode
        self.payPerRequestSince = payPerRequestSince
        self.throughput = throughput
        self.stream = stream
        self.tableClass = tableClass
        self.isDeletionProtected = isDeletionProtected
    }
}

/// A table of one region, as its catalog keeps it.
public struct TableRecord: Equatable, Sendable {
    public var id: TableID
    /// The version of the catalog that changed it last.
    public var version: UInt64 = 0
    public var name: String
    public var schema: KeySchema
    /// The initial partition count of the table and of each global index, equal in all regions.
    public var partitionCount: Int
    public var settings: TableSettings
    public var createdAt: WallTime
    public var status: TableStatus
    public var global: GlobalTableState?
    /// The version at which this new replica lost its backfilled data; it must rejoin after that.
    public var backfillLostAt: HybridTimestamp?
    public var options: TableOptions

    public init(
        id: TableID,
        name: String,
        schema: KeySchema,
        partitionCount: Int,
        settings: TableSettings,
        createdAt: WallTime,
        status: TableStatus,
        global: GlobalTableState? = nil,
        options: TableOptions = TableOptions()
    ) {
        self.id = id
        self.name = name
        self.schema = schema
        self.partitionCount = partitionCount
        self.settings = settings
        self.createdAt = createdAt
        self.status = status
        self.global = global
        self.options = options
    }

    /// Whether items may be read and written in a region, which excludes creation, backfill and
    /// deletion.
    public func isServing(in region: RegionID) -> Bool {
        self.status.isServing(in: region, global: self.global)
    }

    /// Whether a region does not serve the table yet.
    public func isBeingCreated(in region: RegionID) -> Bool {
        self.status == .creating || self.global?.status(of: region) == .creating
    }

    /// Whether partitions must report their leadership because the table is being created or is
    /// backfilling another region.
    public func needsReadinessReports(in region: RegionID) -> Bool {
        self.isBeingCreated(in: region)
            || self.global?.replicas.contains {
                $0.backfillSource == region && $0.status == .creating && !$0.isBackfilled
            } == true
    }

    /// Whether the region holds no data that exists only there.
    func canRecreatePartitions(in region: RegionID) -> Bool {
        // A strong replica may have voted.
        guard let global, global.strong == nil, let replica = global[region],
            replica.status == .creating
        else {
            return self.status == .creating
        }
        // All others may have gone since they filled it.
        return !replica.isBackfilled
            || global.replicas.contains { $0.region != region && $0.status == .active }
    }

    /// Whether a region must join again because its partitions were replaced.
    ///
    /// Until the other regions learn of this, their changes and reports refer to the old
    /// partitions.
    public func needsNewBackfill(in region: RegionID) -> Bool {
        guard let backfillLostAt, let replica = self.global?[region] else { return false }
        return replica.joined <= backfillLostAt
    }

    /// Resets the table to its state at creation, for new partitions.
    mutating func resetForCreation(in region: RegionID) {
        self.status = .creating
        self.options.resetForCreation()
        if let global, global.status(of: region) == .creating {
            self.backfillLostAt = global.version.timestamp
        }
    }

    /// True when other regions hold replicas, so deletes leave tombstones.
    public var isGlobal: Bool { (self.global?.replicas.count ?? 0) > 1 }

    /// The stream that waits for the table's partitions.
    public var openingStream: StreamDescription? {
        self.options.isStreamOpening ? self.settings.stream : nil
    }

    /// Whether partitions have yet to confirm that they retain changes for a stream or export.
    var awaitsShards: Bool { self.options.isStreamOpening || self.enablingKinesisExport != nil }

    /// Whether the table has a transitional state for the catalog's leader to complete.
    public var isInTransition: Bool {
        if self.status != .active || self.awaitsShards || self.hasFormerCapacity { return true }
        if self.options.globals.contains(where: { $0.status != .active }) { return true }
        switch self.options.timeToLive?.status {
        case .enabling, .disabling: return true
        case .enabled, .disabled, nil: return false
        }
    }
}

extension TableStatus {
    func isServing(in region: RegionID, global: GlobalTableState?) -> Bool {
        guard self == .active || self == .updating else { return false }
        guard let global else { return true }
        return global.status(of: region) == .active && global.strong?.witness != region
    }
}
