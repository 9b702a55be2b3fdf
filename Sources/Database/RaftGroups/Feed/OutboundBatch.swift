import GlobalReplication
import PartitionStore
import Primitives

/// The result of one read of the log for another region, encoded and ready to send.
///
/// Regions that are caught up read the same entries in the same turn, so they share one result.
final class OutboundBatch {
    /// The read that produced the batch.
    let plan: OutboundReplicationStream.BatchPlan
    /// The position that the read started from.
    let start: ReplicationCursor
    /// The position after the last entry that was read.
    let cursor: ReplicationCursor
    /// The size that the changes count against the send window.
    let bytes: Int
    /// When the next change may be sent, if a replication delay ended the read.
    let heldUntil: Instant?
    /// Whether a paused change ended the read.
    let isBlocked: Bool
    /// The first change of the batch, for the backlog meter.
    let oldest: (ordinal: UInt64, committedAt: Instant)?
    /// The encoded ``ChangeBatch``; nil if the entries had no local change.
    let encoded: [UInt8]?

    init(
        _ plan: OutboundReplicationStream.BatchPlan,
        after start: ReplicationCursor,
        _ collector: OutboundChangeCollector,
        _ batch: ChangeBatch?
    ) {
        precondition(collector.cursor.index >= start.index, "a batch does not end before its start")
        self.start = start
        self.plan = plan
        self.cursor = collector.cursor
        self.bytes = collector.bytes
        self.heldUntil = collector.heldUntil
        self.isBlocked = collector.isBlocked
        self.encoded = batch?.encoded
        self.oldest = collector.oldest
    }

    /// The encoded batch with its changes removed, for ``InjectedBug/replicatorSkips``.
    var withoutChanges: [UInt8] {
        precondition(self.encoded != nil, "only an encoded batch has changes to omit")
        var reader = ByteReader(self.encoded ?? [])
        guard var batch = try? ChangeBatch(from: &reader) else {
            preconditionFailure("a batch that was just encoded cannot be decoded")
        }
        batch.changes = []
        return batch.encoded
    }
}
