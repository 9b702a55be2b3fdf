public import Primitives
public import Raft

/// The Raft half of a replica: its member of the group, its log, and the requests that wait on it.
///
/// ``PartitionReplica`` and ``CatalogReplica`` add the state machine by overriding the methods
/// declared here; the rest is final. The node passes inputs with the ``EventLoopContext``, executes
/// the ``ReplicaOutput``, and flushes the replica at the end of the turn. A plain
/// `RaftGroupReplica` stands in for a partition that the catalog has just removed, until the node
/// drops it.
///
/// Replicas are classes because reading one field of a large struct in an array copies all of it.
/// Only the node's methods reach them, so exclusive access needs no check at run time.
public class RaftGroupReplica {
    public final let id: PartitionID
    @exclusivity(unchecked) final var raft: Replica
    final let stored: RaftGroupStorage
    /// The applied index that was last written to the journal.
    @exclusivity(unchecked) final var recordedThrough: LogIndex
    /// The requests that wait for entries to be applied, in index order.
    @exclusivity(unchecked) final var waiters: [CommitWaiter] = []
    /// The snapshot that this replica is receiving.
    @exclusivity(unchecked) final var incomingSnapshot: IncomingSnapshot?
    /// The peers for which the log is retained after their snapshot.
    @exclusivity(unchecked) final var rebuilds: [PeerSnapshotCatchUpState] = []
    /// Counts the snapshots that were installed or abandoned here; each resets the replica.
    @exclusivity(unchecked) public internal(set) final var snapshotInstallCount: UInt32 = 0
    /// Whether the replica has been leader since the node started.
    @exclusivity(unchecked) final var hasLed = false
    /// The leader of `followedTerm`, which is notified when this replica moves to a later term.
    @exclusivity(unchecked) public internal(set) final var followedLeader: ReplicaID?
    @exclusivity(unchecked) final var followedTerm: Term = .zero
    /// The time since which no leader is known, or nil while one is.
    @exclusivity(unchecked) public internal(set) final var leaderlessSince: Instant?
    /// The time at which this replica became leader, and so had contact with a majority.
    @exclusivity(unchecked) public internal(set) final var leadsSince: Instant?
    /// The applied index at which compaction is next considered.
    @exclusivity(unchecked) final var compactAt: UInt64 = 0
    /// A moving average of the entry size.
    @exclusivity(unchecked) final var entryBytes = 0

    @exclusivity(unchecked) final var batching = BatchingPolicy()
    /// Whether the scheduler will flush the replica in the next tick.
    @exclusivity(unchecked) final var awaitsTickFlush = false
    /// Whether the next flush must send all deferred messages.
    @exclusivity(unchecked) final var isTickFlushDue = false
    /// The replica's index in the node's ``RaftReplicaRegistry``.
    @exclusivity(unchecked) public internal(set) final var slot = 0
    @exclusivity(unchecked) final var isInTable = false
    @exclusivity(unchecked) final var isDirty = false
    @exclusivity(unchecked) final var needsTicks = false

    /// False once the node has dropped the replica.
    ///
    /// Not inlined, because other modules would check exclusive access at run time.
    @inline(never) public final var isHosted: Bool { self.isInTable }

    /// Restores a replica from its stored state; `restored` is `.initial` for a new group.
    public init(
        _ stored: RaftGroupStorage,
        _ identity: ReplicaID,
        _ restored: RestoredRaftState,
        _ turn: inout EventLoopContext
    ) {
        self.id = stored.id
        self.stored = stored
        self.recordedThrough = restored.applied
        let seed = turn.random.next()
        self.raft = Replica(id: identity, restored: restored, seed: seed, stored.log)
        self.raft.bug = turn.settings.bug
    }

    /// Stores a new group's first members; with none, the replica waits for its leader.
    public final func bootstrap(with members: Configuration) {
        self.stored.persistConfiguration(members, at: .zero)
    }

    // MARK: The state machine

    /// Applies committed entries, and confirms them with ``markApplied(through:_:)``.
    func applyToStateMachine(
        _ entries: [Entry],
        through last: LogIndex,
        _ turn: inout EventLoopContext
    ) {
        preconditionFailure("a replica without a state machine is dropped before it applies")
    }

    /// Discards the state that only a leader holds.
    func stepDown() {}

    /// Whether the state machine postpones a transfer of leadership, and will start it itself.
    func postponesLeaderTransfer(to peer: ReplicaID) -> Bool { false }

    /// Whether proposals must wait for the next leader.
    public var isTransferringLeadership: Bool { self.raft.isTransferringLeadership }

    /// Whether the log has ended, so that no entries are kept for slow followers.
    var isLogClosed: Bool { false }

    /// The last entry that the state machine allows compaction to drop; nil for no limit.
    func compactionLimit(_ settings: RaftGroupSettings) -> UInt64? { nil }

    /// Observes the followers' progress, after the turn's Raft messages are sent.
    func observeFollowers(_ turn: inout EventLoopContext) {}

    /// Adds the state machine's metadata to the turn's batch.
    func persistMetadata(_ turn: inout EventLoopContext) {}

    /// Reports that the turn's batch is committed to the store.
    public func storeDidCommit() {}

    /// Fails every waiting request, because leadership or the replica is gone.
    public func failWaiters(_ turn: inout EventLoopContext) {
        for waiter in self.waiters {
            turn.emitOutput(.waiterFailed(waiter.ticket, wasRead: waiter.needsLease))
        }
        self.waiters = []
    }
}

/// A request that waits for a log entry to be applied locally.
struct CommitWaiter {
    var index: LogIndex
    var ticket: PendingResponseID
    /// Whether the response is based on a local read, and so requires the leader lease when it is
    /// sent.
    var needsLease = false
    /// The time of the first Raft tick during the wait, from which its timeout runs.
    var waitingSince: Instant?
}
