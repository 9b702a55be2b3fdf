import GlobalReplication
public import Primitives
import Raft

/// Tracks when a node last received writes whose lag it may have omitted or understated.
public struct LagSampleGaps {
    struct Leadership: Hashable {
        let partition: PartitionID
        let term: Term
    }

    /// When each leader last deferred samples; an entry stays if the leadership ends first.
    private var deferredAt: [Leadership: Instant] = [:]
    private var understatedAt: Instant?

    /// The time of the latest gap, or nil if there was none.
    public var latest: Instant? {
        [self.understatedAt, self.deferredAt.values.max()].compactMap { $0 }.max()
    }

    /// Records whether a leader still holds samples of a partly applied batch.
    mutating func recordDeferral(_ isDeferring: Bool, by leader: Leadership, now: Instant) {
        guard isDeferring || !self.deferredAt.isEmpty else { return }
        let window = UInt64(SlidingHistogram.slotCount) * SlidingHistogram.slotLength
        self.deferredAt = self.deferredAt.filter { now.since($0.value) <= window }
        self.deferredAt[leader] = isDeferring ? now : nil
    }

    /// Records a batch that was written before the machine last booted or slept.
    ///
    /// The monotonic clock does not cover that time. A timestamp from a very slow clock looks the
    /// same, and marks exact samples as lower bounds.
    mutating func checkCommitTimes(of batch: ChangeBatch, clock: HybridClock, now: Instant) {
        guard let first = batch.changes.first, first.committedAt > .zero else { return }
        let committedAt = first.coalescedWrites.first?.committedAt ?? first.committedAt
        if committedAt < clock.unskewedSince || committedAt.since(now) >= .seconds(1)
            || first.version.timestamp.time < clock.unskewedOrigin ?? 0
        {
            self.understatedAt = now
        }
    }
}
