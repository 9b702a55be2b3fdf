import GlobalReplication
public import PartitionStore
public import Primitives
public import Raft

/// A replica of one partition of a table or global index: its items and its ``ChangeFeed``.
public final class PartitionReplica: RaftGroupReplica {
    /// The table or global index that the partition belongs to.
    public let tableOrIndex: TableID
    @exclusivity(unchecked) public internal(set) var partition: Partition
    /// The consumers of the partition's changes, according to the catalog.
    @exclusivity(unchecked) var subscribers = ChangeFeedSubscribers()
    /// The open readers of the partition's changes, while this replica leads.
    @exclusivity(unchecked) var feed = ChangeFeed()
    /// The batches of other regions that this leader has applied and a follower has not.
    @exclusivity(unchecked) var visibility = BatchVisibilityTracker()
    @exclusivity(unchecked) public internal(set) var lineage = SplitMergeLineage()
    /// Whether the partition is a parent, or a child that does not serve yet.
    @exclusivity(unchecked) public internal(set) var isRepartitioning = false
    /// Whether all records received from the parents are visible in the store.
    @exclusivity(unchecked) var isTransferVisible: Bool
    /// The partition's stage when its readers were last opened.
    @exclusivity(unchecked) var readersStage = Partition.LifecycleStage.open

    /// The entries of closed shards that no longer depend on the log.
    @exclusivity(unchecked) var streamCopy = StreamLogCopy()

    /// The region's voter in an MRSC table's shared log, while this replica leads.
    @exclusivity(unchecked) var voterSession: RegionVoterSession?
    /// The entry by which this leader has last opened or closed the shared log.
    @exclusivity(unchecked) var sharedLogChangedAt = LogIndex.zero
    /// The log index at which this leader learned that the new table replica was backfilled.
    ///
    /// The global indexes must catch up to it.
    @exclusivity(unchecked) var backfilledAt: UInt64?
    /// Whether this partition of an index has applied the index's backfill.
    @exclusivity(unchecked) public internal(set) var holdsBackfill = false

    @exclusivity(unchecked) var tombstoneSweep = ItemSweepCursor()
    /// The horizon of the current tombstone sweep, set once the sweep finds old tombstones.
    @exclusivity(unchecked) var horizon: TombstonePurgeBarrier?
    /// The latest time at which this or an earlier leader may have collected a tombstone.
    @exclusivity(unchecked) var tombstonesCollectedAt = Instant.zero
    @exclusivity(unchecked) var ttlSweep = ItemSweepCursor()
    @exclusivity(unchecked) var requestedTTLSweep: RequestedTTLSweep?
    /// Cursor and next run of the sweep that deletes old transaction records.
    @exclusivity(unchecked) var transactionSweep: (after: [UInt8]?, nextAt: Instant) = (nil, .zero)

    /// Whether a follower reported the table as deleted before the local catalog did.
    @exclusivity(unchecked) public internal(set) var isTableDeleted = false

    public init(
        _ stored: RaftGroupStorage,
        _ identity: ReplicaID,
        _ restored: RestoredRaftState,
        _ partition: Partition,
        _ turn: inout EventLoopContext
    ) {
        self.tableOrIndex = partition.descriptor.id
        self.partition = partition
        self.isTransferVisible = partition.stage != .inheriting
        super.init(stored, identity, restored, &turn)
        turn.clocks.hybrid.advance(past: partition.newestTimestamp)
        // The store still shows the records of a replica that was erased in this turn.
        guard partition.appliedIndex > 0 else { return }
        do throws(StoreError) {
            try self.streamCopy.restore(from: stored)
        } catch {
            turn.failure = error
        }
    }

    /// Whether the partition owns its key range; false for an unfinished child and a closed parent.
    public var ownsKeys: Bool {
        self.partition.stage == .open && self.isTransferVisible
    }

    /// Whether this replica is a ready leader and the partition is open for writes.
    public var acceptsWrites: Bool {
        let stage = self.partition.pending.stage
        return self.isReadyLeader
            && (stage == .open || stage == .closed && self.raft.bug == .parentOwnsOn)
    }

    /// Returns whether the replica may serve strongly consistent reads.
    public func canServeConsistentReads(_ peers: ClusterPeers, now: Instant) -> Bool {
        if self.raft.bug == .readAfterDemotion, self.hasLed { return true }
        // Reads use the store, where entries of earlier terms appear only after the turn commits.
        if self.partition.storeCursor.index < self.raft.readyAt?.value ?? 0 { return false }
        return self.hasLeaderLease(peers, now: now)
    }

    /// Whether other regions, indexes or an archive consume the partition's changes.
    public var hasFeedConsumers: Bool {
        !self.feed.regions.isEmpty || !self.partition.indexes.isEmpty
            || self.feed.archive != nil
    }

    /// Whether child partitions, a voter or feed consumers may read the log; false on most
    /// replicas.
    ///
    /// Not inlined, because other modules would check exclusive access at run time.
    @inline(never) public var hasReaders: Bool {
        self.isRepartitioning || self.hasFeedConsumers || self.needsVoterFlush
    }

    // MARK: The state machine

    override func applyToStateMachine(
        _ entries: [Entry],
        through last: LogIndex,
        _ turn: inout EventLoopContext
    ) {
        self.applyEntriesToItems(entries, &turn)
        let served = self.isReadyLeader
        self.markApplied(through: last, &turn)
        if !served, self.isReadyLeader { turn.emitOutput(.leaderReady(self)) }
    }

    override func stepDown() {
        self.feed.closeReaders()
        self.partition.resignedLeadership()
    }

    /// Postpones the transfer while requests wait for other regions, as only this leader can
    /// respond.
    override func postponesLeaderTransfer(to peer: ReplicaID) -> Bool {
        guard let session = self.voterSession, session.voter.waitingCount > 0 else { return false }
        session.successor = peer
        return true
    }

    override public var isTransferringLeadership: Bool {
        self.raft.isTransferringLeadership || self.voterSession?.successor != nil
    }

    override var isLogClosed: Bool { self.isSealed || self.lineage.isFullyDelivered }

    override func compactionLimit(_ settings: RaftGroupSettings) -> UInt64? {
        guard settings.bug != .logDroppedBeforeCursor else { return nil }
        let feed = self.feed.lowestReaderCursor(
            self.partition,
            self.destinationRegions,
            self.lineage
        )
        guard settings.bug != .logDroppedBeforeShard, let stream = self.streamLogCursor else {
            return feed
        }
        return min(feed ?? .max, stream)
    }

    override func observeFollowers(_ turn: inout EventLoopContext) {
        if !self.visibility.isEmpty { self.recordLagOfVisibleBatches(&turn) }
    }

    override func persistMetadata(_ turn: inout EventLoopContext) {
        self.partition.persistMetadata(into: turn.store)
    }

    override public func storeDidCommit() {
        self.partition.storeDidCommit()
        self.streamCopy.storeDidCommit()
        if !self.isTransferVisible { self.isTransferVisible = self.partition.stage != .inheriting }
    }

    override public func failWaiters(_ turn: inout EventLoopContext) {
        super.failWaiters(&turn)
        self.stopVoter(&turn)
    }
}
