public import GlobalConsensus
public import GlobalReplication
public import Journaling
public import PartitionStore
public import Primitives
public import Raft

/// What a node lends its replicas while it takes in an event: clocks, disk, peers and chance.
///
/// What they want of their node they leave here.
public struct Turn {
    public var settings: GroupSettings
    public let storage: NodeStorage
    /// The items of all groups.
    public let store: any Store
    public var peers: Peers
    /// Their ``HybridClock`` stamps all that is written on the node.
    public var clocks: Clocks
    public var random: SplitMix64
    /// The store can no longer be read: the node stops.
    public var failure: StoreError?
    /// When a client's request came last.
    public var askedAt: Instant?

    public var pauses = FeedPauses()
    var replaced = ReplacedVersions()

    public var schedule = Schedule()
    public var inboundLag = LagMeters()
    public var arrivals = TransactionArrivals()
    public var indexLag = IndexMeters()
    var indexWindow = IndexWindow()
    var regionWindow: RegionWindow
    private var outputs: [GroupOutput] = []
    /// Reused for consensus' effects.
    private var scratch: [RaftEffect] = []
    /// Numbers the batches to indexes and heirs.
    private var batches: UInt64 = 0
    /// What partitions applied, if they record it.
    var applied: [ApplyRecord] = []
    /// What sweeps deleted, if that is recorded.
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

    /// How many times as fast as beside clients partitions may be copied now.
    public var haste: Int {
        let hasClients = self.askedAt.map { self.now.since($0) < GroupTiming.idle } == true
        return hasClients ? 1 : GroupLimits.idleHaste
    }

    /// An item is read for a client: another region's transaction may be here in part.
    mutating func shown(_ origin: VersionOrigin?) {
        guard let origin, origin.region != self.settings.region else { return }
        self.arrivals.read(origin.transaction, from: origin.region, at: self.now)
    }

    // MARK: Outputs

    mutating func ask(_ output: GroupOutput) { self.outputs.append(output) }

    public var hasOutputs: Bool { !self.outputs.isEmpty }

    /// What replicas want, in order; to be done before another one is asked for anything.
    public mutating func takeOutputs() -> [GroupOutput] { exchange(&self.outputs, with: []) }

    /// The emptied buffer of ``takeOutputs()`` serves the next call.
    public mutating func giveBack(_ outputs: inout [GroupOutput]) {
        if self.outputs.isEmpty, self.outputs.capacity < outputs.capacity {
            swap(&self.outputs, &outputs)
        }
    }

    mutating func takeScratch() -> [RaftEffect] { exchange(&self.scratch, with: []) }

    mutating func giveBack(_ effects: inout [RaftEffect]) {
        if self.scratch.capacity < effects.capacity { swap(&self.scratch, &effects) }
    }

    mutating func nextBatch() -> UInt64 {
        self.batches += 1
        return self.batches
    }

    /// How many deletions of expired items were proposed since the last call.
    public mutating func takeExpiredCount() -> Int { exchange(&self.expiredCount, with: 0) }

    // MARK: Histories

    /// What partitions applied since the last call, in each one's order; to be asked for after the
    /// turn was committed.
    public mutating func takeApplied() -> [ApplyRecord] { exchange(&self.applied, with: []) }

    /// What sweeps decided since the last call; to be asked for before the turn's effects are
    /// performed, so that nobody has seen any of it.
    public mutating func takeSwept() -> [SweepRecord] { exchange(&self.swept, with: []) }
}

/// An action that a replica requests from its node.
///
/// Large cases are boxed, because every output is moved several times.
public enum GroupOutput {
    /// To the same group's replica on another node.
    case send(RaftMessage, to: ReplicaID)
    /// What waited for an entry may be told now: it is applied here.
    case reached(Ticket)
    /// Leadership went before the entry was applied, which may happen all the same; `wasRead` is
    /// for what rested on a read, and left nothing in the log.
    case lost(Ticket, wasRead: Bool)
    /// Entries of the catalog to apply, and to confirm by ``GroupReplica/applied(through:_:)``.
    case apply([CatalogEntry], CatalogReplica)
    /// The replica leads and has applied all that its predecessors did.
    case ready(PartitionReplica)
    /// The replica follows, whatever it did before.
    case follows
    /// A peer lacks what the log no longer holds.
    case snapshotNeeded(to: ReplicaID)
    /// Changes for another region.
    indirect case ship(Shipment, PartitionReplica)
    /// For the voter of a strong table's partition in another region.
    indirect case vote(QuorumMessage, to: NodeID, PartitionReplica)
    /// What was submitted to the shared log is not applied here.
    case rejected(Ticket, Rejection)
    /// Part of a batch for another partition of the region.
    indirect case feed(FeedOrigin, FeedBatch, PartitionID, PartitionReplica)
    /// A block for the vault.
    indirect case archive(ArchiveWrite)
    /// The partition has come a step further with its heirs.
    case progressed(PartitionReplica)
}

/// Names what a node answers once a log entry is applied.
public struct Ticket: Hashable, Sendable {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }
}

/// An entry of the catalog's log, and who waits for it.
public struct CatalogEntry {
    public var entry: Entry
    public var ticket: Ticket?
}
