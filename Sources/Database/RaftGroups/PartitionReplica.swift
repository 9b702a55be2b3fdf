import GlobalConsensus
import GlobalReplication
public import PartitionStore
public import Primitives
public import Raft

/// A replica of one partition of a table or global index: its items and its ``ChangeFeed``.
public final class PartitionReplica: GroupReplica {
    /// The table or global index that the partition belongs to.
    public let home: TableID
    @exclusivity(unchecked) public internal(set) var partition: Partition
    /// Who is to follow the partition's changes.
    @exclusivity(unchecked) var readers = Readership()
    /// Who does, while this replica leads.
    @exclusivity(unchecked) var feed = ChangeFeed()
    @exclusivity(unchecked) public internal(set) var kin = Kin()
    /// It is a parent, or an heir that does not serve yet.
    @exclusivity(unchecked) public internal(set) var isInSuccession = false
    /// The store shows all that the partition has inherited.
    @exclusivity(unchecked) var showsInheritance: Bool
    /// The partition's stage when its readers were last opened.
    @exclusivity(unchecked) var stageFollowed = Partition.Stage.open

    /// Of a strong table, while this replica leads.
    @exclusivity(unchecked) var seat: VoterSeat?
    /// The entry by which this leader has last opened or closed the shared log.
    @exclusivity(unchecked) var seatChangedAt = LogIndex.zero
    /// Where the log stood when this replica, as leader, heard that a new replica of the table had
    /// been given everything: its indexes are to come so far.
    @exclusivity(unchecked) var filledAt: UInt64?
    /// Of an index's partition: it has taken in what was there when the index was made.
    @exclusivity(unchecked) public internal(set) var holdsBackfill = false

    @exclusivity(unchecked) var tombstones = SweepPosition()
    /// Present from when a search has found old tombstones until it ends.
    @exclusivity(unchecked) var horizon: TombstoneHorizon?
    @exclusivity(unchecked) var expiry = SweepPosition()
    /// Cursor and next run of the sweep that deletes old transaction records.
    @exclusivity(unchecked) var records: (after: [UInt8]?, nextAt: Instant) = (nil, .zero)

    /// A follower has told that the table is gone, before this node's copy of the catalog has.
    @exclusivity(unchecked) public internal(set) var hasEnded = false

    public init(
        _ stored: StoredGroup,
        _ identity: ReplicaID,
        _ restored: Restored,
        _ partition: Partition,
        _ turn: inout Turn
    ) {
        self.home = partition.descriptor.id
        self.partition = partition
        self.showsInheritance = partition.stage != .inheriting
        super.init(stored, identity, restored, &turn)
        turn.clocks.hybrid.observe(partition.newest)
    }

    /// Whether its items are those of their keys: not yet in an heir, no more in a closed parent.
    public var holdsKeys: Bool {
        self.partition.stage == .open && self.showsInheritance
    }

    /// Whether it leads a partition that takes writes.
    public var takesWrites: Bool {
        let stage = self.partition.pending.stage
        return self.serves && (stage == .open || stage == .closed && self.raft.bug == .parentOwnsOn)
    }

    /// Whether it may answer a read that has to show the latest.
    public func answersStrongly(_ peers: Peers, now: Instant) -> Bool {
        if self.raft.bug == .readAfterDemotion, self.hasLed { return true }
        // Reads go to the store, which shows what former leaders committed only after the turn.
        if self.partition.settled.index < self.raft.readyAt?.value ?? 0 { return false }
        return self.leadsAlone(peers, now: now)
    }

    /// Whether other regions, indexes or an archive take in what is committed here.
    public var hasFollowers: Bool {
        !self.feed.regions.isEmpty || !self.partition.indexes.isEmpty
            || self.feed.archive != nil
    }

    /// Whether child partitions, a voter or followers may read the log; false on most replicas.
    ///
    /// Not inlined, because other modules would check exclusive access at run time.
    @inline(never) public var hasReaders: Bool {
        self.isInSuccession || self.hasFollowers || self.sharesLog
    }

    // MARK: The state machine

    override func apply(_ entries: [Entry], through last: LogIndex, _ turn: inout Turn) {
        self.applyToItems(entries, &turn)
        let served = self.serves
        self.applied(through: last, &turn)
        if !served, self.serves { turn.ask(.ready(self)) }
    }

    override func stepDown() {
        self.feed.close()
        self.partition.resignedLeadership()
    }

    /// The next leader could not answer the requests that wait for other regions.
    override func postponesTransfer(to peer: ReplicaID) -> Bool {
        guard let seat = self.seat, seat.voter.waitingCount > 0 else { return false }
        seat.successor = peer
        return true
    }

    override public var isHandingOver: Bool {
        self.raft.isHandingOver || self.seat?.successor != nil
    }

    override var isLogClosed: Bool { self.isSealed || self.kin.isDischarged }

    override func compactionLimit(_ settings: GroupSettings) -> UInt64? {
        guard settings.bug != .logDroppedBeforeCursor else { return nil }
        return self.feed.retainedFrom(self.partition, self.regionsToFeed, self.kin)
    }

    override func persist(_ turn: inout Turn) { self.partition.persistMeta(into: turn.store) }

    override public func turnCommitted() {
        self.partition.turnCommitted()
        if !self.showsInheritance { self.showsInheritance = self.partition.stage != .inheriting }
    }

    override public func loseWaiters(_ turn: inout Turn) {
        super.loseWaiters(&turn)
        self.vacateSeat(&turn)
    }
}
