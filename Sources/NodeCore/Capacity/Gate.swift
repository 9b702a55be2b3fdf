import Catalog
import DataModel
import Groups
import Placement
import Primitives
import Service
import Tables
import Throttling

/// The one gate that all work on items passes: admitted before, and charged after.
///
/// What is charged goes to the buckets, to the partition's heat, and into the ledger of usage.
extension Node {
    /// Whether there is capacity at a key, or without one in the whole partition.
    mutating func refusal(_ use: CapacityUse, at key: ItemKey?, _ group: GroupReplica)
        -> CapacityDesk.Refusal?
    {
        guard self.capacity.scale != nil, let home = group.home else { return nil }
        let place = Account.Place(group.id, token: key?.token)
        return self.capacity.refusal(use, of: home, at: place, self.catalog, now: self.turn.now)
    }

    /// - Throws: what a client is told when there is no capacity.
    mutating func admit(_ use: CapacityUse, at key: ItemKey?, _ group: GroupReplica)
        throws(ServiceError)
    {
        guard let refusal = self.refusal(use, at: key, group) else { return }
        self.count(refusal, at: key, group)
        throw ServiceError(refusal.throttle)
    }

    /// Counts one read or write that is turned away.
    mutating func count(
        _ refusal: CapacityDesk.Refusal,
        at key: ItemKey?,
        _ group: GroupReplica
    ) {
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
        if isOwn, refusal.isOfRange { self.heat.count(use, halfUnits: 2, at: key, group) }
    }

    /// So many units of writes use up what is left at a key; other regions yield to clients.
    mutating func writeUnitsLeft(at key: ItemKey?, _ group: GroupReplica, for source: UsageSource)
        throws(CapacityDesk.Refusal) -> Int
    {
        guard self.capacity.scale != nil, let home = group.home else { return .max }
        return try self.capacity.writeUnitsLeft(
            of: home,
            at: Account.Place(group.id, token: key?.token),
            yields: source == .replication,
            self.catalog,
            now: self.turn.now
        )
    }

    // MARK: Charging

    mutating func charge(
        _ use: CapacityUse,
        halfUnits: Int,
        at key: ItemKey?,
        _ group: GroupReplica,
        source: UsageSource = .client
    ) {
        guard let home = group.home else { return }
        self.heat.count(use, halfUnits: halfUnits, at: key, group)
        self.charge(use, halfUnits: halfUnits, to: home, in: group.id, at: key, source: source)
    }

    /// Local indexes take their units from the table, global ones from their own.
    mutating func chargeWrite(
        halfUnits: Int,
        _ indexes: [IndexUnits],
        at key: ItemKey?,
        _ group: GroupReplica,
        source: UsageSource = .client
    ) {
        if !indexes.isEmpty { self.chargeGlobalIndexes(indexes) }
        self.charge(
            .write,
            halfUnits: halfUnits + indexes.localHalfUnits,
            at: key,
            group,
            source: source
        )
    }

    mutating func chargeGlobalIndexes(_ indexes: [IndexUnits]) {
        for share in indexes {
            guard let (index, entry) = share.entry else { continue }
            self.charge(
                .write,
                halfUnits: 2 * share.units,
                to: index,
                in: self.catalog.map.partition(of: index, holding: entry)?.id,
                at: ItemKey(trusted: entry),
                source: .index
            )
        }
    }

    mutating func charge(
        _ use: CapacityUse,
        halfUnits: Int,
        to home: TableID,
        in partition: PartitionID? = nil,
        at key: ItemKey? = nil,
        source: UsageSource = .client
    ) {
        self.usage.consumed(
            use,
            halfUnits: halfUnits,
            of: home,
            in: partition,
            key: key,
            source: source
        )
        guard self.capacity.scale != nil else { return }
        self.capacity.spend(
            use,
            halfUnits: halfUnits,
            of: home,
            at: partition.map { Account.Place($0, token: key?.token) },
            self.catalog,
            now: self.turn.now
        )
    }

    // MARK: Other nodes

    mutating func shareCapacity() {
        guard self.capacity.scale != nil else { return }
        let (keeper, now) = (self.catalogLeader, self.turn.now)
        let isKeeper = keeper == self.settings.id
        guard let news = self.capacity.news(isKeeper: isKeeper, self.catalog, now: now) else {
            return
        }
        for peer in self.turn.peers.liveness.peers where isKeeper || peer.node == keeper {
            guard self.turn.peers.isReachable(peer.node, now: now) else { continue }
            self.outbox.send(.capacity(news), to: peer.node)
        }
    }

    mutating func take(_ news: CapacityNews, from sender: NodeID) {
        guard self.catalogLeader == (news.kind == .levels ? sender : self.settings.id) else {
            return
        }
        self.capacity.take(news, self.catalog, now: self.turn.now)
    }
}

extension [IndexUnits] {
    var localHalfUnits: Int { self.reduce(0) { $0 + ($1.isLocal ? 2 * $1.units : 0) } }
}
