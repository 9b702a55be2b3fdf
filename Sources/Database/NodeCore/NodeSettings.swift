import DataModel
import DynamoAPI
public import PartitionStore
public import Placement
public import Primitives
import RaftGroups

/// The configuration of one node.
public struct NodeSettings: Sendable {
    public var id: NodeID
    /// The data directory's incarnation, or zero if the disk was lost and the node must request
    /// one.
    public var incarnation: UInt32
    public var layout: ClusterLayout
    public var replicationFactor: Int
    /// The initial partition count of new tables.
    public var partitionsPerTable: Int
    /// Whether a new table or replica gets an ID with which every node holds a part of it.
    ///
    /// Only simulations turn it off.
    public var spreadsNewTables = true
    public var usesHybridClock: Bool
    /// Seeds the node's generators (election stagger, choice of peers).
    public var seed: UInt64
    /// Whether every version that a partition applies leaves an ``AppliedWriteRecord``.
    public var recordsApplies = false
    /// Whether leaders keep brief ``AppliedWriteRecord``s, even without ``recordsApplies``.
    public var tracesWrites = false
    /// Whether every deletion by a sweep leaves a ``TTLDeletionRecord``.
    public var recordsSweeps = false
    /// Whether requests that wait for a log entry produce ``CommitWaitEvent``s.
    public var recordsWaits = false
    /// Whether the node also warns of outages; a simulation treats every warning as a bug.
    public var logsOutages = false
    /// Entries kept in a log for followers that lag a little.
    public var logRetained = RaftGroupLimits.logRetained
    /// The concurrent writes in 250 ms at which a leader batches; only simulations change it.
    public var batchingThreshold = RaftGroupLimits.batchingThreshold
    /// The bytes of log that a partition retains while the backup store is unavailable.
    public var unarchivedBytesMax = RaftGroupLimits.unarchivedBytesMax
    /// The size of a snapshot chunk.
    public var snapshotChunkBytes = NodeLimits.snapshotChunkBytes
    /// The rate limit for copying to moving replicas while the node has clients.
    public var moveBytesPerSecond = 4 << 20
    /// Bytes that the items of one partition key and their local entries may take.
    public var collectionBytesMax = ItemLimits.collectionBytesMax
    /// The region's quota of tables; only tests change it.
    public var tablesMax = TableLimits.tablesMax
    /// Whether only leaders serve eventually consistent reads.
    public var readsFromLeader = false
    var readsFromFollowers: Bool { !self.readsFromLeader && !self.isImmediate }
    /// Whether the node runs in immediate mode: a change of a table responds when it is complete,
    /// and every read in the region, of an index too, observes the writes acknowledged there.
    public var isImmediate = false
    /// How long tables and indexes stay in transitional states.
    public var controlPlaneDelay: Nanoseconds = 0
    /// The limit on replication bytes in flight to one region, across all partitions.
    public var shippedBytesMax = RaftGroupLimits.shippedBytesMax
    /// How long changes wait before they are sent to other regions.
    public var replicationDelay = ReplicationDelay.none
    /// Whether an active node aligns its periodic ticks with its peers', and polls triggers that
    /// have caught up only in reconcile rounds.
    ///
    /// It is set on real nodes and in wild simulations.
    public var minimizesWakeUps = false
    /// The speed-up of long timeouts; `expiryPeriod` and `shardLimits` are already scaled.
    public var timeScale = TimeScale.real
    /// How often each partition looks for expired items.
    public var expiryPeriod: Nanoseconds = .seconds(60)
    /// Whether any replica may expire an item, instead of the one that wrote it last.
    public var expiresInAnyRegion = false
    /// The latencies between regions, which decide the leader of an MRSC table.
    public var distances = RegionDistances()
    /// The limits for rolling over and trimming stream shards.
    public var shardLimits = Partition.ShardLimits()
    /// The thresholds for automatic splits and merges, or nil to disable them.
    public var splitLimits: PartitionSplitLimits?
    /// The fraction of DynamoDB's limits at which requests are throttled, or nil for no throttling.
    public var capacity: CapacityScaleFactor?
    /// Whether a Kinesis endpoint is available as a streaming destination.
    public var hasKinesis = false
    /// The bytes that streams may use on this node, shared equally among its replicas.
    public var streamBytesMax: UInt64 = 256 << 20
    /// Records that one part of an index's backfill reads.
    public var indexBackfillRecords = RaftGroupLimits.indexBackfillRecords
    /// See ``HybridClock/unskewedOrigin``.
    public var exactClockZero: UInt64?
    /// The maximum number of records that one page reads, including tombstones.
    public var pageRecords = RaftGroupLimits.pageRecords
    /// The injected bug; only simulations set it.
    public var bug: InjectedBug?

    public init(
        id: NodeID,
        incarnation: UInt32,
        layout: ClusterLayout,
        replicationFactor: Int,
        partitionsPerTable: Int,
        usesHybridClock: Bool,
        seed: UInt64
    ) {
        self.id = id
        self.incarnation = incarnation
        self.layout = layout
        self.replicationFactor = replicationFactor
        self.partitionsPerTable = partitionsPerTable
        self.usesHybridClock = usesHybridClock
        self.seed = seed
    }

    public var region: RegionID { self.layout.member(self.id).region }
    public var regionName: String { self.layout.name(of: self.region) }
}
