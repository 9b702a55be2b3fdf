import GlobalReplication
public import PartitionStore
public import Primitives
public import Raft

/// One replica of one group: of a partition of a table or index, or of the region's catalog.
///
/// It owns its member of the Raft group and the log behind it, the partition's items, who waits for
/// what to be applied, and everybody who follows its changes (``ChangeFeed``). Its node passes in
/// what happens, each time with the ``Turn``, and does what the replica leaves there
/// (``GroupOutput``); at the end of a turn it flushes every replica that had an input.
///
/// A class, because it is large and looked at often: to read a part of a struct in an array copies
/// the whole of it. It is reached only within its node's methods, so that accesses need no check
/// while the program runs.
public final class GroupReplica {
    public let id: PartitionID
    /// The table or global index that the partition belongs to; nil for the catalog.
    public let home: TableID?
    @exclusivity(unchecked) var raft: Replica
    let stored: StoredGroup
    /// Nil for the catalog.
    @exclusivity(unchecked) public internal(set) var partition: Partition?
    /// Up to where it is on record what is applied.
    @exclusivity(unchecked) var recordedThrough: LogIndex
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
    /// In the order of their indexes.
    @exclusivity(unchecked) var waiters: [Waiter] = []
    /// The snapshot that this replica is receiving.
    @exclusivity(unchecked) var incoming: IncomingSnapshot?
    /// Peers for which the log is kept behind their snapshots.
    @exclusivity(unchecked) var refills: [Refill] = []
    /// Snapshots that were installed here, or begun and given up: each makes the replica anew.
    @exclusivity(unchecked) public internal(set) var installs: UInt32 = 0
    /// Where the log stood when this replica, as leader, heard that a new replica of the table had
    /// been given everything: its indexes are to come so far.
    @exclusivity(unchecked) var filledAt: UInt64?
    /// Of an index's partition: it has taken in what was there when the index was made.
    @exclusivity(unchecked) public internal(set) var holdsBackfill = false

    @exclusivity(unchecked) var tombstones = SweepPosition()
    /// Present from when a search has found old tombstones until it ends.
    @exclusivity(unchecked) var horizon: TombstoneHorizon?
    @exclusivity(unchecked) var expiry = SweepPosition()
    /// Through what is on record of transactions.
    @exclusivity(unchecked) var records: (after: [UInt8]?, nextAt: Instant) = (nil, .zero)

    /// A follower has told that the table is gone, before this node's copy of the catalog has.
    @exclusivity(unchecked) public internal(set) var hasEnded = false
    /// It has led in some term since the node started.
    @exclusivity(unchecked) var hasLed = false
    /// The leader of `followedTerm`, for telling it when this replica turns to a later term.
    @exclusivity(unchecked) public internal(set) var followed: ReplicaID?
    @exclusivity(unchecked) var followedTerm: Term = .zero
    /// Since when this replica has known of no leader; nil while it knows one.
    @exclusivity(unchecked) public internal(set) var leaderlessSince: Instant?
    /// Since when this replica has led: a majority followed it then.
    @exclusivity(unchecked) public internal(set) var leadsSince: Instant?
    /// From this index on the length of the log is looked at again.
    @exclusivity(unchecked) var compactAt: UInt64 = 0
    /// What an entry takes of late, about.
    @exclusivity(unchecked) var entryBytes = 0
    /// Of the catalog: the entry up to which it is stored whole, so that the log before may go.
    @exclusivity(unchecked) var savedThrough: UInt64 = 0
    /// Of the catalog: entries applied since.
    @exclusivity(unchecked) var unsavedCount = 0

    /// The place among the node's groups.
    @exclusivity(unchecked) public internal(set) var slot = 0
    /// False once the node has dropped the replica.
    @exclusivity(unchecked) public internal(set) var isHosted = false
    @exclusivity(unchecked) var isDirty = false
    @exclusivity(unchecked) var isRestless = false

    /// A replica as its store has it, or a new one of a group that is being founded.
    public init(
        _ stored: StoredGroup,
        _ identity: ReplicaID,
        _ restored: Restored,
        home: TableID?,
        _ partition: Partition?,
        _ turn: inout Turn
    ) {
        self.id = stored.id
        self.home = home
        self.stored = stored
        self.partition = partition
        self.showsInheritance = partition?.stage != .inheriting
        self.recordedThrough = restored.applied
        let seed = turn.random.next()
        self.raft = Replica(id: identity, restored: restored, seed: seed, stored.log)
        self.raft.bug = turn.settings.bug
        if let partition { turn.clocks.hybrid.observe(partition.newest) }
    }

    /// Founds a group with these members; without any it waits to be told by its leader.
    public convenience init(
        founding stored: StoredGroup,
        _ identity: ReplicaID,
        _ members: Configuration,
        home: TableID?,
        _ partition: Partition?,
        _ turn: inout Turn
    ) {
        self.init(stored, identity, .fresh(members), home: home, partition, &turn)
        stored.persistConfiguration(members, at: .zero)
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
