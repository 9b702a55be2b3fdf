public import Primitives
public import Raft

/// The Raft half of a replica: its member of the group, its log, and the requests that wait on it.
///
/// ``PartitionReplica`` and ``CatalogReplica`` add the state machine by overriding the methods
/// declared here; everything else is final. The node passes each input with the ``Turn``, executes
/// the ``GroupOutput``, and flushes the replica at the end of the turn. A plain `GroupReplica`
/// stands in for a partition that the catalog has just removed, until the node drops it.
///
/// Replicas are classes because reading one field of a large struct in an array copies all of it.
/// Only the node's methods reach them, so exclusive access needs no check at run time.
public class GroupReplica {
    public final let id: PartitionID
    @exclusivity(unchecked) final var raft: Replica
    final let stored: StoredGroup
    /// Up to where it is on record what is applied.
    @exclusivity(unchecked) final var recordedThrough: LogIndex
    /// In the order of their indexes.
    @exclusivity(unchecked) final var waiters: [Waiter] = []
    /// The snapshot that this replica is receiving.
    @exclusivity(unchecked) final var incoming: IncomingSnapshot?
    /// Peers for which the log is kept behind their snapshots.
    @exclusivity(unchecked) final var refills: [Refill] = []
    /// Counts the snapshots that were installed or abandoned here; each resets the replica.
    @exclusivity(unchecked) public internal(set) final var installs: UInt32 = 0
    /// It has led in some term since the node started.
    @exclusivity(unchecked) final var hasLed = false
    /// The leader of `followedTerm`, for telling it when this replica turns to a later term.
    @exclusivity(unchecked) public internal(set) final var followed: ReplicaID?
    @exclusivity(unchecked) final var followedTerm: Term = .zero
    /// Since when this replica has known of no leader; nil while it knows one.
    @exclusivity(unchecked) public internal(set) final var leaderlessSince: Instant?
    /// Since when this replica has led: a majority followed it then.
    @exclusivity(unchecked) public internal(set) final var leadsSince: Instant?
    /// From this index on the length of the log is looked at again.
    @exclusivity(unchecked) final var compactAt: UInt64 = 0
    /// What an entry takes of late, about.
    @exclusivity(unchecked) final var entryBytes = 0

    /// The place among the node's groups.
    @exclusivity(unchecked) public internal(set) final var slot = 0
    @exclusivity(unchecked) final var isInTable = false
    @exclusivity(unchecked) final var isDirty = false
    @exclusivity(unchecked) final var isRestless = false

    /// False once the node has dropped the replica.
    ///
    /// Not inlined, because other modules would check exclusive access at run time.
    @inline(never) public final var isHosted: Bool { self.isInTable }

    /// Restores a replica from its stored state; `restored` is `.fresh` for a new group.
    public init(
        _ stored: StoredGroup,
        _ identity: ReplicaID,
        _ restored: Restored,
        _ turn: inout Turn
    ) {
        self.id = stored.id
        self.stored = stored
        self.recordedThrough = restored.applied
        let seed = turn.random.next()
        self.raft = Replica(id: identity, restored: restored, seed: seed, stored.log)
        self.raft.bug = turn.settings.bug
    }

    /// Stores a new group's first members; with none, the replica waits for its leader.
    public final func found(with members: Configuration) {
        self.stored.persistConfiguration(members, at: .zero)
    }

    // MARK: The state machine

    /// Applies committed entries, and confirms them by ``applied(through:_:)``.
    func apply(_ entries: [Entry], through last: LogIndex, _ turn: inout Turn) {
        preconditionFailure("a replica without a state machine is dropped before it applies")
    }

    /// Discards the state that only a leader holds.
    func stepDown() {}

    /// Whether the state machine postpones a transfer of leadership, and will start it itself.
    func postponesTransfer(to peer: ReplicaID) -> Bool { false }

    /// Whether proposals must wait for the next leader.
    public var isHandingOver: Bool { self.raft.isHandingOver }

    /// Whether the log has ended, so that no entries are kept for slow followers.
    var isLogClosed: Bool { false }

    /// The last entry that the state machine allows compaction to drop; nil for no limit.
    func compactionLimit(_ settings: GroupSettings) -> UInt64? { nil }

    /// Adds the state machine's metadata to the turn's batch.
    func persist(_ turn: inout Turn) {}

    /// Reports that the turn's batch is committed to the store.
    public func turnCommitted() {}

    /// Fails every waiting request, because leadership or the replica is gone.
    public func loseWaiters(_ turn: inout Turn) {
        for waiter in self.waiters { turn.ask(.lost(waiter.ticket, wasRead: waiter.needsLease)) }
        self.waiters = []
    }
}

/// Something that waits for a log index to be applied here.
struct Waiter {
    var index: LogIndex
    var ticket: Ticket
    /// The answer rests on what was read here, not on an entry of its own: it is only true if this
    /// replica still leads alone when it is given.
    var needsLease = false
}
