import Primitives

/// Changes of other regions that arrived while nobody led their partition.
///
/// An election is over in half a second. Were they dropped, their sender would only send them again
/// when they are overdue, seconds later, and a single write would be that late.
struct HeldBatches {
    struct Entry {
        var message: ReplicationBatch
        /// When it is given up: its sender sends it again.
        var until: Instant
    }

    private var entries: [Entry] = []
    private var bytes = 0

    var isEmpty: Bool { self.entries.isEmpty }

    /// Keeps a batch to be tried again.
    ///
    /// - Returns: false when it does not fit.
    mutating func hold(_ message: ReplicationBatch, until: Instant) -> Bool {
        guard self.bytes + message.batch.count <= NodeLimits.heldBatchesBytes else { return false }
        self.bytes += message.batch.count
        self.entries.append(Entry(message: message, until: until))
        return true
    }

    /// All of them, in the order of arrival; nothing is held then.
    mutating func release() -> [Entry] {
        guard !self.entries.isEmpty else { return [] }
        defer {
            self.entries = []
            self.bytes = 0
        }
        return self.entries
    }
}
