public import PartitionStore
public import Primitives

/// The node settings that apply to its replicas.
public struct RaftGroupSettings: Sendable {
    public var region: RegionID
    public var usesHybridClock = true
    /// Whether busy leaders batch their messages; see ``BatchingPolicy``.
    public var batchesUnderLoad = true
    public var batchingThreshold = RaftGroupLimits.batchingThreshold
    /// Whether followers serve eventually consistent reads, so that their delay is part of the lag.
    public var readsFromFollowers = true
    /// Entries kept in a log for followers that lag a little.
    public var logRetained = RaftGroupLimits.logRetained
    /// Records that one part of an index's backfill reads.
    public var indexBackfillRecords = RaftGroupLimits.indexBackfillRecords
    /// See ``TimeScale/timestampLagMax``.
    public var timestampLagMax = TimeScale.real.timestampLagMax
    /// The maximum number of records that one page reads, including tombstones.
    public var pageRecords = RaftGroupLimits.pageRecords
    /// The limit on replication bytes in flight to one region, across all partitions.
    public var shippedBytesMax = RaftGroupLimits.shippedBytesMax
    /// How long changes wait before they are sent to other regions.
    public var replicationDelay = ReplicationDelay.none
    /// How often each partition looks for expired items.
    public var expiryPeriod: Nanoseconds = .seconds(60)
    /// Whether any replica may expire an item, instead of the one that wrote it last.
    public var expiresInAnyRegion = false
    public var distances = RegionDistances()
    /// The limits for rolling over and trimming stream shards.
    public var shardLimits = Partition.ShardLimits()
    /// The bytes of log that a partition retains while the backup store is unavailable.
    public var unarchivedBytesMax = RaftGroupLimits.unarchivedBytesMax
    /// Whether every deletion by a sweep leaves a ``TTLDeletionRecord``.
    public var recordsSweeps = false
    /// Whether all replicas keep an ``AppliedWriteRecord`` of every version that they apply.
    public var recordsApplies = false
    /// Whether leaders keep brief records, even without ``recordsApplies``.
    public var tracesWrites = false
    /// The injected bug; only simulations set it.
    public var bug: InjectedBug?

    public init(region: RegionID) { self.region = region }
}

/// The bounds of one replica.
public enum RaftGroupLimits {
    /// Entries kept in the log for followers that lag a little.
    public static let logRetained: UInt64 = 2_000
    /// The approximate bytes retained for followers; more would cost more than most snapshots.
    static let logRetainedBytes: UInt64 = 1 << 20
    /// The concurrent writes in 250 ms at which a leader is busy; see ``BatchingPolicy``.
    ///
    /// At 100 writes a second, a leader stays below this even if every write overlaps another.
    public static let batchingThreshold = 32
    /// An idle group's log is not compacted until it exceeds this length.
    static let idleLogEntries: UInt64 = 64
    /// Bytes of changes in one batch, to another region or to an index.
    public static let batchBytes = 256 << 10
    /// The bytes of records in one batch from a parent partition to its children.
    static let transferBatchBytes = 32 << 10
    /// The factor by which moves and repartitions copy faster on a node without clients.
    static let idleSpeedup = 4
    /// The index bytes in flight at which a node sends only short batches.
    static let indexWindowBytes = 1 << 20
    static let indexBatchShortBytes = 32 << 10
    /// The replication bytes in flight from a node to one region, which one batch may exceed.
    ///
    /// It is well below what a connection can buffer.
    public static let shippedBytesMax = 16 << 20
    /// Unacknowledged early batches to one region: for a key pause, and with manual deliveries.
    static let earlyBatchesInFlight = 256
    static let earlyBatchesQueued = 1_024
    /// Runs of early deliveries that a leader remembers; beyond them all changes wait.
    static let earlyRuns = 65_536
    /// The runs that the log records; the next leader sends the others again.
    static let earlyRunsRecorded = 1_024
    /// Bytes of the log that a stale read searches in one partition.
    static let historyBytes = 4 << 20
    /// Records that one part of an index's backfill reads at most.
    public static let indexBackfillRecords = 512
    /// The maximum number of records that one page reads, including tombstones.
    public static let pageRecords = 32_768
    /// Bytes of the log that are read for one page of a shard, changes or not.
    public static let shardPageLogBytes = 4 << 20
    /// The bytes of log read in each step of a search by time.
    public static let shardProbeLogBytes = 64 << 10
    /// The bytes of entries in one record of a ``StreamLogCopy``.
    static let streamCopyRecordBytes = 64 << 10
    /// The bytes of disabled streams that a node copies in one turn, twice a second.
    static let streamCopyTurnBytes = 4 << 20
    /// An archive block is written once this many entries wait, and is cut at `archiveBlockBytes`.
    static let archiveBlockEntries: UInt64 = 512
    static let archiveBlockBytes = 1 << 20
    /// The size at which an archive file is rotated; only whole files are deleted.
    static let archiveFileBytes = 8 << 20
    public static let unarchivedBytesMax: UInt64 = 256 << 20
    /// The bytes of shared log entries that one command stores.
    static let sharedAppendBytes = 1 << 20
    /// Entries of a shared log that one command drops.
    static let sharedTrimEntries: UInt64 = 4_096
    /// The number of uncommitted local entries at which applying the shared log pauses.
    static let sharedBacklog: UInt64 = 1_024
}

/// The timeouts and intervals of replicas.
public enum RaftGroupTiming {
    /// The initial retry delay for an index batch that found no leader; it doubles up to the
    /// maximum.
    static let indexRetry: Nanoseconds = .milliseconds(20)
    static let indexRetryMax: Nanoseconds = .milliseconds(160)
    /// How long an unacknowledged index batch counts against the window.
    static let indexWindowTimeout: Nanoseconds = .seconds(1)
    /// How often an advancing index cursor is recorded in the log.
    static let indexRecord: Nanoseconds = .seconds(1)
    /// The time without requests after which a node counts as idle.
    public static let idle: Nanoseconds = .seconds(1)
    /// The pause between two batches to child partitions.
    static let transferInterval: Nanoseconds = .milliseconds(10)
    /// The time without progress after which child partitions count as unavailable.
    static let childTimeout: Nanoseconds = .seconds(1)
    /// The initial retransmission timeout of a backfill chunk; it doubles up to the maximum.
    static let backfillRetry: Nanoseconds = .milliseconds(600)
    static let backfillRetryMax: Nanoseconds = .seconds(60)
    /// The maximum retransmission timeout while chunks arrive but find no leader.
    static let backfillRetryNotAccepted: Nanoseconds = .seconds(3)
    /// How long after the end of its lease a leader still sends backfill chunks.
    ///
    /// On slow links every lease has expired when it arrives. On links slower than this, writes
    /// time out too.
    static let backfillLease: Nanoseconds = .seconds(5)
    /// The first retransmission timeout of an early batch.
    static let earlyRetry: Nanoseconds = .seconds(5)
    /// The interval between records of early deliveries, while they change.
    static let earlyRecord: Nanoseconds = .seconds(1)
    /// The retry interval of a tombstone horizon query.
    static let horizonRetry: Nanoseconds = .seconds(1)
    /// The age at which a write intent is recovered, because its coordinator may have failed.
    static let intentTimeout: Nanoseconds = .seconds(2)
    /// The interval between sweeps of a partition's transaction records.
    static let recordSweep: Nanoseconds = .seconds(60)
    /// How often an archive's watermark is raised while items change, and while none does.
    static let archiveBusy: Nanoseconds = .seconds(1)
    static let archiveIdle: Nanoseconds = .seconds(10)
    /// The retry delay after the backup store rejects a block.
    static let archiveRetry: Nanoseconds = .milliseconds(100)
    /// The age at which an archive file is rotated.
    static let archiveFile: Nanoseconds = .seconds(3_600)
    /// How often a shared log's advancing applied index is recorded.
    static let sharedRecord: Nanoseconds = .seconds(1)
    /// How long a sender and a receiver of a snapshot wait for each other.
    public static let snapshotTimeout: Nanoseconds = .seconds(10)
}
