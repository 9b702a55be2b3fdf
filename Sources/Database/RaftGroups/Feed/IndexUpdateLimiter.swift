import Primitives

/// Limits the bytes in flight from all of a node's partitions to global indexes.
///
/// Each partition has only one batch in flight per index, but ten indexes multiply every write by
/// ten. Sent at once, the batches would delay heartbeats on the same connections until leases
/// expired. Large batches are therefore admitted in FIFO order, and the small batches of ordinary
/// writes bypass that queue.
///
/// Both kinds also have a limit per turn. With single-replica groups a batch is applied in the turn
/// that sends it, so one turn could otherwise run a whole backfill.
struct IndexUpdateLimiter {
    private struct Reservation {
        let sequence: UInt64
        let bytes: Int
        /// The time of the last admission request, which a waiting batch repeats on every tick.
        var requestedAt: Instant
    }

    private var reservations: [Reservation] = []
    /// The bytes sent in the latest turn.
    private var sent = (at: Instant.zero, short: 0, long: 0)

    /// Returns whether a batch may be sent; the caller retries until it may.
    mutating func tryAdmitBatch(_ sequence: UInt64, bytes: Int, now: Instant) -> Bool {
        if self.sent.at != now { self.sent = (now, 0, 0) }
        guard bytes > RaftGroupLimits.indexBatchShortBytes else {
            guard self.sent.short < RaftGroupLimits.indexWindowBytes else { return false }
            self.sent.short += bytes
            return true
        }
        let before = self.queuedBytes(before: sequence, size: bytes, now: now)
        guard max(before, self.sent.long) < RaftGroupLimits.indexWindowBytes else { return false }
        self.sent.long += bytes
        return true
    }

    /// Returns the unacknowledged bytes ahead of a batch, adding a new batch to the end of the
    /// queue.
    private mutating func queuedBytes(before sequence: UInt64, size bytes: Int, now: Instant) -> Int
    {
        // A batch whose source or destination has no leader must not block other indexes.
        self.reservations.removeAll {
            now.since($0.requestedAt) > RaftGroupTiming.indexWindowTimeout
        }
        var before = 0
        for index in self.reservations.indices {
            guard self.reservations[index].sequence != sequence else {
                self.reservations[index].requestedAt = now
                return before
            }
            before += self.reservations[index].bytes
        }
        self.reservations.append(Reservation(sequence: sequence, bytes: bytes, requestedAt: now))
        return before
    }

    mutating func releaseBatch(_ sequence: UInt64) {
        guard let index = self.reservations.firstIndex(where: { $0.sequence == sequence }) else {
            return
        }
        self.reservations.remove(at: index)
    }
}
