import Catalog
import DataModel
import DynamoAPI
import Placement
import Primitives
import RaftGroups
import Throttling

/// Checks requests against this node's copies of the capacity token buckets.
///
/// The catalog defines the capacity of tables and global indexes, and its leader owns the
/// authoritative bucket levels. While throttling is off, no accounts exist and nothing is rejected.
struct CapacityController {
    /// An exhausted capacity limit.
    struct Rejection: Error {
        /// The table or the index whose limit it is.
        let tableOrIndex: TableID
        let throttle: ThrottlingReason
        let isKeyRangeLimit: Bool
    }

    private(set) var scale: CapacityScaleFactor?
    private var microunitsPerHalfUnit: Int64 = 0
    private let localNode: NodeID
    private let regionName: String
    private var accounts = CapacityLimiters()
    private var recurringKeys = RecurringKeys()
    /// The catalog version from which the accounts' terms were read.
    private var catalogVersion: UInt64 = 0
    private var nextRefresh = Instant.zero

    /// How often the owner broadcasts all levels, since a restarted node may be the next owner.
    private static let refreshPeriod: Nanoseconds = .seconds(1)

    init(_ settings: NodeSettings) {
        self.localNode = settings.id
        self.regionName = settings.regionName
        self.setCapacityScale(settings.capacity)
    }

    mutating func setCapacityScale(_ scale: CapacityScaleFactor?) {
        if scale != self.scale { self.accounts = CapacityLimiters() }
        self.scale = scale
        self.microunitsPerHalfUnit = scale?.microunitsPerHalfUnit ?? 0
    }

    // MARK: Requests

    /// Returns the first limit that throttles a request.
    ///
    /// An exhausted index throttles writes to its table.
    mutating func findExceededLimit(
        _ use: CapacityKind,
        of home: TableID,
        at location: CapacityLimiter.KeyLocation,
        _ catalog: Catalog,
        now: Instant
    ) -> Rejection? {
        guard let account = self.findOrCreateLimiter(home, use, catalog, now) else { return nil }
        if let room = account.findExhaustedBucket(at: location, now: now) {
            return self.makeRejection(room, by: account, catalog)
        }
        guard use == .write, let position = catalog.tablePosition(of: home) else { return nil }
        let indexes = catalog.tables[position].options.globals
        for location in indexes.indices where indexes[location].status != .deleting {
            guard let account = self.accounts[indexes[location].id, .write],
                let room = account.findExhaustedBucket(at: nil, now: now)
            else { continue }
            return self.makeRejection(room, by: account, catalog)
        }
        return nil
    }

    /// Returns how many write units exhaust the capacity at a location or in any index.
    ///
    /// With `yields`, a small reserve is left for clients, and the call throws if only the reserve
    /// remains.
    mutating func writeUnitsLeft(
        of home: TableID,
        at location: CapacityLimiter.KeyLocation,
        yields: Bool,
        _ catalog: Catalog,
        now: Instant
    ) throws(Rejection) -> Int {
        guard let position = catalog.tablePosition(of: home) else { return .max }
        if let rejection = self.findExceededLimit(.write, of: home, at: location, catalog, now: now)
        {
            throw rejection
        }
        let unit = 2 * self.microunitsPerHalfUnit
        let indexes = catalog.tables[position].options.globals.filter { $0.status != .deleting }
        var units = Int.max
        for id in [home] + indexes.map(\.id) {
            guard let account = self.findOrCreateLimiter(id, .write, catalog, now) else { continue }
            let room = account.remainingCapacity(
                at: id == home ? location : nil,
                reserving: yields ? unit : nil,
                now: now
            )
            if room.microunits <= 0, let rejection = self.makeRejection(room, by: account, catalog)
            {
                throw rejection
            }
            units = min(units, Int((room.microunits + unit - 1) / unit))
        }
        return units
    }

    @inline(__always)
    mutating func spendCapacity(_ charge: CapacityCharge, now: Instant) {
        var partition = charge.partition
        if self.scale?.isSample == true, let key = charge.key,
            !self.recurringKeys.recordUse(of: key.token, now: now)
        {
            partition = nil
        }
        self.accounts.spend(
            microunits: Int64(charge.halfUnits) * self.microunitsPerHalfUnit,
            of: charge.tableOrIndex,
            charge.use,
            at: partition.map { CapacityLimiter.KeyLocation($0, token: charge.key?.token) },
            now: now
        )
    }

    private func makeRejection(
        _ room: CapacityLimiter.RemainingCapacity,
        by account: CapacityLimiter,
        _ catalog: Catalog
    )
        -> Rejection?
    {
        let index = catalog.findGlobalIndex(account.table)
        guard let table = index?.table ?? catalog.table(account.table) else { return nil }
        let isOnDemand = if case .onDemand = account.terms.mode { true } else { false }
        let throttle = ThrottlingReason(
            account.use,
            room.cause,
            isOnDemand: isOnDemand,
            isIndex: index != nil,
            resource: table.arn(in: self.regionName) + (index.map { "/index/" + $1.name } ?? "")
        )
        return Rejection(
            tableOrIndex: account.table,
            throttle: throttle,
            isKeyRangeLimit: room.isKeyRange
        )
    }

    // MARK: Terms

    /// Returns an account, or nil if throttling is off or the table or index is unknown.
    @discardableResult @inline(__always)
    mutating func findOrCreateLimiter(
        _ home: TableID,
        _ use: CapacityKind,
        _ catalog: Catalog,
        _ now: Instant
    )
        -> CapacityLimiter?
    {
        guard self.scale != nil else { return nil }
        if self.catalogVersion != catalog.version { self.refreshLimits(from: catalog, now: now) }
        return self.accounts[home, use] ?? self.createLimiter(home, use, catalog, now)
    }

    private mutating func createLimiter(
        _ home: TableID,
        _ use: CapacityKind,
        _ catalog: Catalog,
        _ now: Instant
    ) -> CapacityLimiter? {
        guard let terms = catalog.capacityLimits(of: home, for: use) else { return nil }
        let account = CapacityLimiter(home, use, terms, now: now)
        self.accounts.insert(account)
        return account
    }

    private mutating func refreshLimits(from catalog: Catalog, now: Instant) {
        self.catalogVersion = catalog.version
        self.accounts.removeAll { account in
            let terms = catalog.capacityLimits(of: account.table, for: account.use)
            if let terms { account.updateConfiguration(terms, now: now) }
            return terms == nil
        }
    }

    // MARK: Other nodes

    /// Whether an update should be sent before the next tick.
    var hasUrgentUpdate: Bool { self.accounts.isUrgent }

    /// Broadcasts bucket levels if this node is the owner, or else reports spending to the owner.
    mutating func sendCapacityUpdates(
        owner: NodeID?,
        _ catalog: Catalog,
        _ turn: EventLoopContext,
        _ outbox: inout SideEffectQueue
    ) {
        let isOwner = owner == self.localNode
        guard let update = self.makeCapacityUpdate(isOwner: isOwner, catalog, now: turn.now) else {
            return
        }
        for peer in turn.peers.liveness.peers where isOwner || peer.node == owner {
            guard turn.peers.isReachable(peer.node, now: turn.now) else { continue }
            outbox.send(.capacity(update), to: peer.node)
        }
    }

    private mutating func makeCapacityUpdate(isOwner: Bool, _ catalog: Catalog, now: Instant)
        -> TokenBucketSyncMessage?
    {
        if self.catalogVersion != catalog.version { self.refreshLimits(from: catalog, now: now) }
        let isDue = self.nextRefresh <= now
        if isDue {
            self.nextRefresh = now + Self.refreshPeriod
            for account in self.accounts.all { account.tick(now: now) }
        }
        return self.accounts.takeUpdateForPeers(
            isOwner ? .levels : .spending,
            includingUnchanged: isOwner && isDue,
            now: now
        )
    }

    /// Applies levels that the owner sent, or spending if this node is the owner.
    mutating func receiveUpdate(
        _ update: TokenBucketSyncMessage,
        from sender: NodeID,
        owner: NodeID?,
        _ catalog: Catalog,
        now: Instant
    ) {
        guard owner == (update.kind == .levels ? sender : self.localNode) else { return }
        for entry in update.entries {
            guard let account = self.findOrCreateLimiter(entry.table, entry.use, catalog, now)
            else { continue }
            self.accounts.applyPeerUpdate(entry, kind: update.kind, to: account, now: now)
        }
    }
}

extension Catalog {
    fileprivate func capacityLimits(of home: TableID, for use: CapacityKind) -> ConfiguredCapacity?
    {
        guard let table = self.table(home) ?? self.findGlobalIndex(home)?.table,
            let capacity = table.capacity(of: home, in: self.region)
        else { return nil }
        let isRead = use == .read
        let provisioned = isRead ? capacity.provisioned.readUnits : capacity.provisioned.writeUnits
        let maximum = isRead ? capacity.maxima.readUnitsMax : capacity.maxima.writeUnitsMax
        let warm = isRead ? capacity.warm.readUnits : capacity.warm.writeUnits
        let mode: ConfiguredCapacity.Mode =
            capacity.mode == .provisioned
            ? .provisioned(provisioned) : .onDemand(maximum: maximum.map { UInt64(clamping: $0) })
        return ConfiguredCapacity(mode, warm: warm, partitions: table.partitionCount)
    }
}
