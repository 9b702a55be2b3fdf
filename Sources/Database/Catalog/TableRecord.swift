public import DataModel
public import DynamoAPI
public import GlobalReplication
public import Primitives

/// What an UpdateTable may change besides the regions.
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
    /// Of the table and of each of its global indexes, in every region; fixed when it is made.
    public var partitionCount: Int
    public var settings: TableSettings
    public var createdAt: WallTime
    public var status: TableStatus
    public var global: GlobalState?
    /// When this region lost what it had been given as a new replica: it must join after that.
    public var lapsed: Stamp?
    public var options: TableOptions

    public init(
        id: TableID,
        name: String,
        schema: KeySchema,
        partitionCount: Int,
        settings: TableSettings,
        createdAt: WallTime,
        status: TableStatus,
        global: GlobalState? = nil,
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

    /// True while items may be read and written in a region: not while the table is made or deleted
    /// there, nor while it is still given what other regions hold.
    public func serves(in region: RegionID) -> Bool { self.status.serves(in: region, self.global) }

    /// Whether a region does not serve the table yet.
    public func isBeingMade(in region: RegionID) -> Bool {
        self.status == .creating || self.global?.status(of: region) == .creating
    }

    /// Whether its partitions tell the catalog's leader that they are led: the region does not
    /// serve the table yet, or fills another one.
    public func isWatched(in region: RegionID) -> Bool {
        self.isBeingMade(in: region)
            || self.global?.replicas.contains {
                $0.sponsor == region && $0.status == .creating && !$0.isFilled
            } == true
    }

    /// Whether nothing that the table holds in a region is there alone.
    func isReplaceable(in region: RegionID) -> Bool {
        // A strong replica may have voted.
        guard let global, global.strong == nil, let replica = global[region],
            replica.status == .creating
        else {
            return self.status == .creating
        }
        // All others may have gone since they filled it.
        return !replica.isFilled
            || global.replicas.contains { $0.region != region && $0.status == .active }
    }

    /// Whether a region is still to join anew.
    ///
    /// What the others sent it was for partitions that are gone, and so is what they say of it:
    /// they may not have heard yet.
    public func hasLapsed(in region: RegionID) -> Bool {
        guard let lapsed, let replica = self.global?[region] else { return false }
        return replica.joined <= lapsed
    }

    /// The table as it was when it was to be made, of other partitions.
    mutating func beginAnew(in region: RegionID) {
        self.status = .creating
        self.options.beginAnew()
        if let global, global.status(of: region) == .creating {
            self.lapsed = global.version.stamp
        }
    }

    /// True when other regions hold replicas, so deletes leave tombstones.
    public var isGlobal: Bool { (self.global?.replicas.count ?? 0) > 1 }

    /// The stream that waits for the table's partitions.
    public var openingStream: StreamDescription? {
        self.options.isStreamOpening ? self.settings.stream : nil
    }

    /// Whether partitions have yet to say that they keep their changes for a stream or an export.
    var awaitsShards: Bool { self.options.isStreamOpening || self.beginningExport != nil }

    /// Whether the catalog's leader has something to do about it, some time.
    public var isPassing: Bool {
        if self.status != .active || self.awaitsShards || self.hasFormerCapacity { return true }
        if self.options.globals.contains(where: { $0.status != .active }) { return true }
        switch self.options.timeToLive?.status {
        case .enabling, .disabling: return true
        case .enabled, .disabled, nil: return false
        }
    }
}

extension TableStatus {
    func serves(in region: RegionID, _ global: GlobalState?) -> Bool {
        guard self == .active || self == .updating else { return false }
        guard let global else { return true }
        return global.status(of: region) == .active && global.strong?.witness != region
    }
}
