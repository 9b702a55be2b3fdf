import DataModel
public import PartitionStore
public import Placement
public import Primitives
import RaftGroups

/// What one node is told at its start.
public struct NodeSettings: Sendable {
    public var id: NodeID
    /// The incarnation that the data directory carries; zero for one that came back empty and has
    /// to ask its region for a new one.
    public var incarnation: UInt32
    public var layout: ClusterLayout
    public var replicationFactor: Int
    /// Of tables that are made here; each keeps its own.
    public var partitionsPerTable: Int
    public var stampsAreHybrid: Bool
    /// Seeds the node's generators (election stagger, choice of peers).
    public var seed: UInt64
    /// Whether every version that a partition applies leaves an ``ApplyRecord``.
    public var recordsApplies = false
    /// Whether every deletion by a sweep leaves a ``SweepRecord``.
    public var recordsSweeps = false
    /// Whether who waits for a log entry leaves ``WaitRecord``s.
    public var recordsWaits = false
    /// Entries kept in a log for followers that lag a little.
    public var logRetained = GroupLimits.logRetained
    /// Bytes of log that a partition keeps for a vault that does not take them.
    public var unarchivedBytesMax = GroupLimits.unarchivedBytesMax
    /// Bytes of a part of a snapshot.
    public var snapshotChunkBytes = NodeLimits.snapshotChunkBytes
    /// What one node sends at most to fill replicas that move, while it has clients.
    public var moveBytesPerSecond = 4 << 20
    /// Bytes that the items of one partition key and their local entries may take.
    public var collectionBytesMax = ItemLimits.collectionBytesMax
    /// Whether eventually consistent reads are answered by leaders alone, as strong ones are.
    public var leadersAnswerReads = false
    /// Whether the node runs in immediate mode: a change of a table responds when it is complete,
    /// and every read in the region, of an index too, observes the writes acknowledged there.
    public var isImmediate = false
    /// How long tables and indexes stay in states that pass.
    public var controlPlaneDelay: Nanoseconds = 0
    /// Bytes of changes that all partitions together have on their way to one region.
    public var shippedBytesMax = GroupLimits.shippedBytesMax
    /// How long changes wait before they are sent to other regions.
    public var replicationDelay = ReplicationDelay.none
    /// How much faster the rules of hours and days run; expiry and shards come scaled.
    public var time = TimeScale.real
    /// How often each partition looks for expired items.
    public var expiryPeriod: Nanoseconds = .seconds(60)
    /// When a stream's shards give way to others, and are forgotten.
    public var shards = Partition.ShardLimits()
    /// When partitions split and merge by themselves; nil for never.
    public var splits: SplitLimits?
    /// At which part of the service's limits requests are throttled; nil for never.
    public var capacity: CapacityScale?
    /// There is a Kinesis that tables may be exported to.
    public var hasKinesis = false
    /// What the streams of all replicas here may take, in bytes: each has an equal share.
    public var streamBytesMax: UInt64 = 256 << 20
    /// Records that one part of an index's backfill reads.
    public var indexBackfillRecords = GroupLimits.indexBackfillRecords
    /// See ``HybridClock/exactZero``.
    public var exactClockZero: UInt64?
    /// Records, tombstones included, with which a page ends.
    public var pageRecords = GroupLimits.pageRecords
    /// A mistake to be found; only simulations set it.
    public var bug: Bug?

    public init(
        id: NodeID,
        incarnation: UInt32,
        layout: ClusterLayout,
        replicationFactor: Int,
        partitionsPerTable: Int,
        stampsAreHybrid: Bool,
        seed: UInt64
    ) {
        self.id = id
        self.incarnation = incarnation
        self.layout = layout
        self.replicationFactor = replicationFactor
        self.partitionsPerTable = partitionsPerTable
        self.stampsAreHybrid = stampsAreHybrid
        self.seed = seed
    }

    public var region: RegionID { self.layout.member(self.id).region }
    public var regionName: String { self.layout.name(of: self.region) }
}
