public import Primitives
import RaftGroups

/// The resource limits and timeouts of a node, beyond which requests are rejected.
public enum NodeLimits {
    /// The maximum number of concurrent client and peer requests.
    public static let requestsMax = 20_000
    /// The size of a page before filtering, as in DynamoDB.
    static let pageBytes = 1 << 20
    /// Bytes of a vector index that one search reads in one turn.
    static let searchBytesPerTurn = 4 << 20
    /// Bytes of the items that one search returns.
    static let searchResultBytes = 16 << 20
    /// The item bytes in a BatchGetItem response; the remaining keys are returned as unprocessed.
    static let batchBytes = 16 << 20
    /// The JSON bytes in a TransactGetItems response.
    ///
    /// JSON can be sixty times the item size: `1e125` counts as two bytes.
    static let transactionTextBytes = 32 << 20
    /// The bytes by which the JSON of a BatchGetItem response may exceed its items in Base64.
    ///
    /// Each value adds about six bytes and takes 0.1 µs to encode. The limit keeps one response
    /// far below an election timeout, also on a busy machine.
    static let batchExtraTextBytes = 2 << 20
    static let textBytesPerByteMax = 70
    /// The bytes that a partition reads at a time for a BatchGetItem.
    static let batchReadBytes = 1 << 20
    /// The bytes of a BatchWriteItem in flight at which its remaining parts wait.
    static let batchWriteBytes = 1 << 20
    /// The maximum size of a TransactGetItems response.
    static let transactionBytes = 4 << 20
    /// How long a request waits for a leader, which is several times the duration of a failover.
    static let requestTimeout: Nanoseconds = .milliseconds(3_000)
    /// How long a transaction waits for a younger one that holds an item.
    ///
    /// It is shorter than the intent timeout, because the waiting transaction holds intents too.
    static let conflictTimeout: Nanoseconds = .milliseconds(1_000)
    /// How long a transaction tries to check whether another request used its token.
    static let tokenTimeout: Nanoseconds = .milliseconds(500)
    /// How long a forwarded request may take.
    ///
    /// It fails sooner if the target is lost or stops acknowledging heartbeats, and a leader that
    /// cannot commit steps down much earlier. Together with `requestTimeout` it stays below the
    /// shortest read timeout of the AWS SDKs, 30 s, so clients receive an error.
    public static let forwardTimeout: Nanoseconds = .milliseconds(5_000)
    /// How long a request waits for its log entry to commit, the same as if it were forwarded.
    static let commitTimeout = Self.forwardTimeout
    /// How long a write waits for the global indexes in immediate mode, failovers included.
    static let indexBarrierTimeout: Nanoseconds = .seconds(3)
    /// How long a change of a table waits for its completion in immediate mode.
    ///
    /// The total with the other timeouts stays below the shortest read timeout of the SDKs, 30 s.
    static let tableChangeTimeout: Nanoseconds = .seconds(20)
    /// How long a stale read waits for its partitions' leaders, before it serves the current state.
    static let historyTimeout: Nanoseconds = .seconds(2)
    /// The log entries that a stale read searches in a partition, and the changes that it uses.
    static let historyEntries: UInt64 = 2_048
    static let historyChanges = 256
    /// Bytes of logs that one list or delivery of pending changes reads.
    static let pendingBytes = 64 << 20
    /// The deliveries in progress, the changes of each, and how long it waits for them to arrive.
    static let deliveriesMax = 16
    public static let deliveredChangesMax = 10_000
    static let deliveryTimeout: Nanoseconds = .seconds(8)
    /// How often one turn alternates between flushing replicas and releasing held responses.
    static let immediateRoundsMax = 8
    /// How long to wait for another region's check of a table name before retrying.
    static let nameCheckTimeout: Nanoseconds = .milliseconds(1_500)
    /// The number of Raft messages buffered for unknown groups, each at most `earlyBytesMax` long.
    static let earlyMessagesMax = 8_192
    static let earlyBytesMax = 1_024
    /// Bytes of a snapshot chunk.
    public static let snapshotChunkBytes = 256 << 10
    /// The size of a snapshot chunk for a replica move, small enough not to delay requests.
    static let moveChunkBytes = 32 << 10
    /// Snapshot streams that one node sends at once.
    static let snapshotStreamsMax = 4
    /// The total bytes of replication batches that may wait for a leader.
    static let heldBatchesBytes = 16 << 20
    static let heldBatchTimeout: Nanoseconds = .milliseconds(2_000)
    /// The total bytes of replication batches that may wait for write capacity.
    ///
    /// A partition has room for the bytes of seven senders, and the batches of two.
    static let throttledBytes = 64 << 20
    static let throttledBytesPerPartition = 32 << 20
    static let throttledBatchesPerPartition = 1_024
    /// The number of pending catalog proposals at which the leader skips its internal changes.
    static let catalogChangesMax = 64
    /// The maximum number of conflicts in one response about a partition's ledger.
    public static let conflictsMax = 500
}

extension FailoverTiming {
    /// The interval at which the catalog leader reconciles tables.
    static let reconcile: Nanoseconds = .milliseconds(100)
    /// The interval at which leaders reconcile their members and sweep tombstones.
    static let reconcileMembers: Nanoseconds = .milliseconds(500)
    /// How long a node must have had no work before it slows its heartbeats and rounds.
    static let idleDelay: Nanoseconds = .seconds(2)
    /// How long a node must be up before it gets its preferred leaderships back.
    static let leaderReturnDelay: Nanoseconds = .seconds(5)
}
