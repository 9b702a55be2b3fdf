import DataModel
import PartitionStore
public import Primitives

/// The leader's state while it sends one partition's changes to one global index.
///
/// One batch is in flight at a time. It has a part for each affected index partition, and the next
/// batch starts once all parts are applied.
struct GlobalIndexUpdater {
    enum Phase: Equatable {
        /// The items that predate the index are copied in key order, resuming after `after`.
        case backfilling(after: ItemKey?)
        /// Each index partition is notified that the backfill has ended, and accepts no more of it.
        case closing
        /// The end of the backfill must be recorded in the log.
        case closed
        /// Committed changes are streamed from the log.
        case following
    }

    let id: TableID
    let definition: IndexDefinition
    let start: UInt64
    var phase: Phase
    /// The index has every change up to this log entry.
    var read: UInt64
    /// The last value of `read` that was recorded; the log can be compacted up to it.
    var recorded: UInt64
    /// The last entry that was applied when this reader began to follow the log.
    var catchUpTarget: UInt64
    /// The last entry that an earlier leader may have delivered, and whose lag is thus unknown.
    let inheritedThrough: UInt64
    /// Batches sent since the last record.
    var unrecorded = 0
    var recordedAt: Instant
    var inFlight: InFlightBatch?
    /// The arrival times of the entries that are not in a batch yet.
    var unread = LogEntryArrivalTimes()
    /// A pause stops the reader at the first entry after `released` that changes the index.
    var isPaused = false
    var released: UInt64 = 0
    /// The entry at which a pause has stopped the reader.
    var blockedAt: UInt64?

    struct InFlightBatch {
        struct PartitionBatch {
            var partition: PartitionID
            var batch: IndexUpdateBatch
            var state = FeedDeliveryState.stalled
        }

        var sequence: UInt64
        /// The batch's last log entry; unused for a backfill.
        var upTo: UInt64
        /// The key after which a backfill resumes, or nil for its last batch.
        var next: ItemKey?
        var committedAt: [Instant]
        var parts: [PartitionBatch]
        /// Whether `committedAt` omits inherited writes.
        var hasInheritedWrites = false
        /// Whether the node's ``IndexUpdateLimiter`` has admitted the batch.
        var isAdmitted = false
        /// The time at which the parts that found no leader are resent.
        var retryAt: Instant = .zero
        var retryDelay = RaftGroupTiming.indexRetry

        var bytes: Int {
            self.parts.reduce(0) { $1.batch.changes.reduce($0) { $0 + $1.size } }
        }
    }

    init(_ index: GlobalIndexFeedState, applied: UInt64, now: Instant) {
        self.id = index.id
        self.definition = index.definition
        self.start = index.start
        self.phase = index.isBackfilled ? .following : .backfilling(after: nil)
        self.read = index.cursor
        self.recorded = index.cursor
        self.catchUpTarget = applied
        self.inheritedThrough = index.isBackfilled ? applied : 0
        self.recordedAt = now
    }

    var backfilledTo: HashToken {
        if case .backfilling(let after) = self.phase { after?.token ?? 0 } else { .max }
    }

    /// Whether there is something to do without a new change.
    func hasPendingWork(applied: UInt64) -> Bool {
        self.inFlight != nil || self.phase != .following || self.read < applied
            || self.unrecorded > 0
    }

    func checkInvariants(applied: UInt64) -> [String] {
        var broken = InvariantViolations()
        broken.recordUnless(self.read <= applied, "unapplied entries were sent")
        broken.recordUnless(
            self.recorded <= self.read || self.phase != .following,
            "the recorded cursor is past the read cursor"
        )
        if let flight = self.inFlight {
            broken.recordUnless(
                flight.parts.contains { $0.state != .done },
                "a completed batch is still in flight"
            )
        }
        return broken.list
    }
}

/// The progress of one partition's updates to one index.
public struct IndexProgress: Sendable {
    public var id: TableID
    /// Log entries not yet read for the index.
    public var backlogEntries: UInt64
    /// The commit time of the oldest change in flight.
    public var oldest: Instant?
    public var isBackfilling: Bool
    /// The token up to which the backfill is complete.
    public var backfilledTo: HashToken
    /// Whether no change is in flight or waiting.
    public var isDrained: Bool
    /// A description of the phase, the starting entry and the last entry read.
    public var text: String
}
