import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Placement
import Primitives
import RaftGroups
import Throttling

/// What all work on items passes: it is admitted before, and charged after.
///
/// The buckets and the ledger of usage get the same charges; a partition's heat also counts what
/// was refused or tried again. Only the buckets decide anything here, and only with capacity on.
struct Gate {
    typealias Refusal = CapacityDesk.Refusal

    var capacity: CapacityDesk
    var heat: HeatMeters
    var usage = UsageLedger()
    var prepared = PreparedEntries()

    init(_ settings: NodeSettings, now: Instant) {
        self.capacity = CapacityDesk(settings)
        self.heat = HeatMeters(now: now)
    }

    var isThrottling: Bool { self.capacity.scale != nil }

    // MARK: Admitting

    /// - Throws: what a client is told when there is no capacity.
    @inline(__always)
    mutating func admit(
        _ use: CapacityUse,
        at key: ItemKey,
        _ group: PartitionReplica,
        _ catalog: Catalog,
        now: Instant
    ) throws(ServiceError) {
        guard let refusal = self.refusal(use, at: key, group, catalog, now: now) else { return }
        self.count(refusal, at: key, group)
        throw ServiceError(refusal.throttle)
    }

    /// Whether there is capacity at a key, or without one in the whole partition.
    @inline(__always)
    mutating func refusal(
        _ use: CapacityUse,
        at key: ItemKey?,
        _ group: PartitionReplica,
        _ catalog: Catalog,
        now: Instant
    ) -> Refusal? {
        guard self.isThrottling else { return nil }
        let place = Account.Place(group.id, token: key?.token)
        return self.capacity.refusal(use, of: group.home, at: place, catalog, now: now)
    }

    mutating func firstRefusal(
        _ use: CapacityUse,
        among keys: [ItemKey],
        _ group: PartitionReplica,
        _ catalog: Catalog,
        now: Instant
    ) -> (place: Int, refusal: Refusal)? {
        guard self.isThrottling else { return nil }
        for (place, key) in keys.enumerated() {
            guard let refusal = self.refusal(use, at: key, group, catalog, now: now) else {
                continue
            }
            return (place, refusal)
        }
        return nil
    }

    /// So many units of writes use up what is left at a key; other regions yield to clients.
    mutating func writeUnitsLeft(
        at key: ItemKey?,
        _ group: PartitionReplica,
        for source: UsageSource,
        _ catalog: Catalog,
        now: Instant
    ) throws(Refusal) -> Int {
        guard self.isThrottling else { return .max }
        return try self.capacity.writeUnitsLeft(
            of: group.home,
            at: Account.Place(group.id, token: key?.token),
            yields: source == .replication,
            catalog,
            now: now
        )
    }

    /// Counts one read or write that is turned away.
    mutating func count(_ refusal: Refusal, at key: ItemKey?, _ group: PartitionReplica) {
        let (use, cause) = (refusal.throttle.use, refusal.throttle.cause)
        let isOwn = refusal.home == group.home
        self.usage.throttled(
            use,
            cause,
            of: refusal.home,
            in: isOwn ? group.id : nil,
            key: isOwn ? key : nil
        )
        // A partition at its limit is as hot as what it is asked for.
        if isOwn, refusal.isOfRange { self.warm(group, use, halfUnits: 2, at: key) }
    }

    mutating func turnAway(_ keys: [ItemKey?], _ refusal: Refusal, _ group: PartitionReplica)
        -> WorkResult
    {
        for key in keys { self.count(refusal, at: key, group) }
        return .throttled(refusal.throttle)
    }

    // MARK: Charging

    /// For work that was admitted at this replica, which has opened its account.
    mutating func charge(
        _ use: CapacityUse,
        halfUnits: Int,
        at key: ItemKey?,
        _ group: PartitionReplica,
        source: UsageSource = .client,
        now: Instant
    ) {
        let home = group.home
        self.warm(group, use, halfUnits: halfUnits, at: key)
        self.book(Charge(use, halfUnits: halfUnits, to: home, in: group.id, at: key), source, now)
    }

    /// Local indexes take their units from the table, global ones from their own.
    @inline(__always)
    mutating func chargeWrite(
        halfUnits: Int,
        _ indexes: [IndexUnits],
        at key: ItemKey,
        _ group: PartitionReplica,
        source: UsageSource = .client,
        _ catalog: Catalog,
        now: Instant
    ) {
        var halfUnits = halfUnits
        if !indexes.isEmpty {
            self.chargeGlobalIndexes(indexes, catalog, now: now)
            halfUnits += indexes.localHalfUnits
        }
        self.charge(.write, halfUnits: halfUnits, at: key, group, source: source, now: now)
    }

    mutating func chargeGlobalIndexes(_ indexes: [IndexUnits], _ catalog: Catalog, now: Instant) {
        for share in indexes {
            guard let (index, entry) = share.entry else { continue }
            let charge = Charge(
                .write,
                halfUnits: 2 * share.units,
                to: index,
                in: catalog.map.partitionID(of: index, holding: entry),
                at: ItemKey(trusted: entry)
            )
            self.charge(charge, source: .index, catalog, now: now)
        }
    }

    /// For work that is done at other replicas, where it is heat.
    mutating func charge(
        _ charge: Charge,
        source: UsageSource = .client,
        _ catalog: Catalog,
        now: Instant
    ) {
        self.capacity.open(charge.home, charge.use, catalog, now)
        self.book(charge, source, now)
    }

    /// Entries are charged where their items are written, and are heat where they arrive.
    mutating func tookIn(_ batch: IndexBatch, _ group: PartitionReplica) {
        for change in batch.changes where change.key.count >= ItemKey.bytesMin {
            let halfUnits = Capacity.writeHalfUnits(bytes: change.image?.count ?? 0)
            self.warm(group, .write, halfUnits: halfUnits, at: ItemKey(trusted: change.key))
        }
    }

    @inline(__always)
    mutating func warm(
        _ group: PartitionReplica,
        _ use: CapacityUse,
        halfUnits: Int,
        at key: ItemKey?
    ) {
        self.heat.count(use, halfUnits: halfUnits, at: key, of: group.id, slot: group.slot)
    }

    @inline(__always)
    private mutating func book(_ charge: Charge, _ source: UsageSource, _ now: Instant) {
        self.usage.consumed(charge, source: source)
        if self.isThrottling { self.capacity.spend(charge, now: now) }
    }
}

extension [IndexUnits] {
    var localHalfUnits: Int { self.reduce(0) { $0 + ($1.isLocal ? 2 * $1.units : 0) } }
}
