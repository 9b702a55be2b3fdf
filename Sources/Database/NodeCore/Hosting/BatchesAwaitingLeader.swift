import Primitives

/// Replication batches that arrived while their partition had no leader.
///
/// An election takes half a second. Dropping the batches would delay them by seconds, until the
/// sender's retransmission timeout.
struct BatchesAwaitingLeader {
    struct Entry {
        var message: ReplicationBatch
        /// The time at which the batch is dropped and left to retransmission.
        var until: Instant
    }

    private var entries: [Entry] = []
    private var bytes = 0

    var isEmpty: Bool { self.entries.isEmpty }

    /// Keeps a batch to be tried again.
    ///
    /// - Returns: false when it does not fit.
    mutating func holdBatch(_ message: ReplicationBatch, until: Instant) -> Bool {
        precondition(!self.entries.isEmpty || self.bytes == 0, "only held batches count as bytes")
        guard self.bytes + message.batch.count <= NodeLimits.heldBatchesBytes else { return false }
        self.bytes += message.batch.count
        self.entries.append(Entry(message: message, until: until))
        return true
    }

    /// Removes and returns all batches in arrival order.
    mutating func takeAll() -> [Entry] {
        guard !self.entries.isEmpty else { return [] }
        defer {
            self.entries = []
            self.bytes = 0
        }
        return self.entries
    }
}
