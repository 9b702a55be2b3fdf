public import GlobalConsensus
public import GlobalReplication
public import Journaling
public import PartitionStore
public import Primitives
public import Raft

/// The context that a node passes to its replicas during one iteration (turn) of its event loop.
///
/// It provides clocks, storage, peers and randomness, and collects the replicas' outputs.
public struct Turn {
    public var settings: GroupSettings
    public let storage: NodeStorage
    /// The items of all groups.
    public let store: any Store
    public var peers: Peers
    /// The node's clocks; their ``HybridClock`` timestamps every write.
    public var clocks: Clocks
    public var random: SplitMix64
    /// A fatal storage error, which stops the node.
    public var failure: StoreError?
    /// The arrival time of the last request.
    public var lastRequestAt: Instant?

    public var pauses = FeedPauses()
    var replaced = ReplacedVersions()

    public var schedule = ReplicaScheduler()
    public var inboundLag = LagMeters()
    public var arrivals = TransactionArrivals()
    public var indexLag = IndexMeters()
    var indexWindow = IndexWindow()
    var regionWindow: RegionWindow
    private var outputs: [GroupOutput] = []
    /// A reusable buffer for Raft effects.
    private var scratch: [RaftEffect] = []
    /// The last sequence number given to a batch for an index or child partition.
    private var batches: UInt64 = 0
    /// The applied versions, if history recording is on.
    var applied: [ApplyRecord] = []
    /// The TTL deletions, if history recording is on.
    var swept: [SweepRecord] = []
    var expiredCount = 0

    public init(
        _ settings: GroupSettings,
        _ storage: NodeStorage,
        _ peers: Peers,
        _ clock: HybridClock,
        _ random: SplitMix64
    ) {
        self.settings = settings
        self.storage = storage
        self.store = storage.items
        self.peers = peers
        self.clocks = Clocks(clock)
        self.random = random
        self.regionWindow = RegionWindow(bytesMax: settings.shippedBytesMax)
    }

    public mutating func begin(now: Instant, wall: WallTime) {
        self.clocks.now = now
        self.clocks.wall = wall
    }

    public var now: Instant { self.clocks.now }
    public var wall: WallTime { self.clocks.wall }

    /// The factor by which background copying may speed up, which is 1 while clients are active.
    public var copySpeedup: Int {
        let hasClients = self.lastRequestAt.map { self.now.since($0) < GroupTiming.idle } == true
        return hasClients ? 1 : GroupLimits.idleSpeedup
    }

    /// Records a client's read of a version that may belong to a partially replicated transaction.
    mutating func recordRead(of origin: VersionOrigin?) {
        guard let origin, origin.region != self.settings.region else { return }
        self.arrivals.recordRead(origin.transaction, from: origin.region, at: self.now)
    }

    // MARK: Outputs

    mutating func emit(_ output: GroupOutput) { self.outputs.append(output) }

    public var hasOutputs: Bool { !self.outputs.isEmpty }

    /// Removes the outputs, which the node must execute in order before it steps another replica.
    public mutating func takeOutputs() -> [GroupOutput] { exchange(&self.outputs, with: []) }

    /// Returns the emptied buffer of ``takeOutputs()`` for reuse.
    public mutating func recycle(_ outputs: inout [GroupOutput]) {
        if self.outputs.isEmpty, self.outputs.capacity < outputs.capacity {
            swap(&self.outputs, &outputs)
        }
    }

    mutating func takeEffectBuffer() -> [RaftEffect] { exchange(&self.scratch, with: []) }

    mutating func recycle(_ effects: inout [RaftEffect]) {
        precondition(effects.isEmpty, "a recycled buffer holds no effects")
        if self.scratch.capacity < effects.capacity { swap(&self.scratch, &effects) }
    }

    mutating func nextBatchNumber() -> UInt64 {
        self.batches += 1
        return self.batches
    }

    /// How many deletions of expired items were proposed since the last call.
    public mutating func takeExpiredCount() -> Int { exchange(&self.expiredCount, with: 0) }

    // MARK: Histories

    /// Returns the versions applied since the last call, in order per partition.
    ///
    /// Call it after the turn is committed.
    public mutating func takeApplyRecords() -> [ApplyRecord] { exchange(&self.applied, with: []) }

    /// Returns the TTL deletions proposed since the last call.
    ///
    /// Call it before performing the turn's effects, so that no client has observed them yet.
    public mutating func takeSweepRecords() -> [SweepRecord] { exchange(&self.swept, with: []) }
}

/// An action that a replica requests from its node.
///
/// Large cases are boxed, because every output is moved several times.
public enum GroupOutput {
    /// Send a Raft message to another replica of the group.
    case send(RaftMessage, to: ReplicaID)
    /// The entry that a request waited for is applied, so its response can be sent.
    case waiterCompleted(WaiterTicket)
    /// Leadership or the lease was lost before a request completed; its entry may still commit.
    ///
    /// `wasRead` means that the request proposed no entry.
    case waiterFailed(WaiterTicket, wasRead: Bool)
    /// Apply catalog entries and confirm them with ``GroupReplica/markApplied(through:_:)``.
    case apply([CatalogEntry], CatalogReplica)
    /// The replica is the leader and has applied all entries of earlier terms.
    case leaderReady(PartitionReplica)
    /// The replica is now a follower, possibly of a new leader or term.
    case becameFollower
    /// A peer needs entries that were compacted.
    case snapshotNeeded(to: ReplicaID)
    /// Send changes to another region.
    indirect case replicate(ReplicationSend, PartitionReplica)
    /// Send a message to the voter of an MRSC partition in another region.
    indirect case vote(QuorumMessage, to: NodeID, PartitionReplica)
    /// A submission to the shared log failed or has an unknown outcome.
    case rejected(WaiterTicket, SubmissionRejection)
    /// Send part of a batch to an index partition or a child partition.
    indirect case feed(FeedPartID, FeedBatch, PartitionID, PartitionReplica)
    /// Write a block to the backup store.
    indirect case archive(ArchiveWrite)
    /// The transfer to the partition's children has reached a new stage.
    case transferProgressed(PartitionReplica)
}

/// Identifies a response that the node holds until a log entry is applied.
public struct WaiterTicket: Hashable, Sendable {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }
}

/// An entry of the catalog's log, and the ticket of the request that waits for it.
public struct CatalogEntry {
    public var entry: Entry
    public var ticket: WaiterTicket?
}
