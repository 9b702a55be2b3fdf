import Primitives

/// Per-partition queues of replication batches that wait for write capacity or the receive window.
///
/// Queued batches are unacknowledged, so they count as lag and the sender retransmits any that are
/// dropped. They stay in order, because a batch that overtook another would appear to follow a gap.
struct ThrottledReplicationBatches {
    private struct Queue {
        let partition: PartitionID
        var batches: [ReplicationBatch] = []
        var bytes = 0
    }

    /// The queues, with the most recently served one last.
    private var queues: [Queue] = []
    private var bytes = 0

    var isEmpty: Bool { self.queues.isEmpty }
    var partitions: [PartitionID] { self.queues.map(\.partition) }

    func hasBatches(for partition: PartitionID) -> Bool {
        self.queues.contains { $0.partition == partition }
    }

    /// Queues a batch, or returns false if the queue is full.
    mutating func append(_ batch: ReplicationBatch, to partition: PartitionID) -> Bool {
        let count = batch.batch.count
        guard self.bytes + count <= NodeLimits.throttledBytes else { return false }
        if !self.hasBatches(for: partition) { self.queues.append(Queue(partition: partition)) }
        let index = self.queues.firstIndex { $0.partition == partition }!
        guard self.queues[index].bytes < NodeLimits.throttledBytesPerPartition,
            self.queues[index].batches.count < NodeLimits.throttledBatchesPerPartition
        else { return false }
        self.queues[index].batches.append(batch)
        self.queues[index].bytes += count
        self.bytes += count
        return true
    }

    /// Removes and returns a partition's batches in arrival order.
    mutating func takeBatches(for partition: PartitionID) -> [ReplicationBatch] {
        guard let index = self.queues.firstIndex(where: { $0.partition == partition }) else {
            return []
        }
        let queue = self.queues.remove(at: index)
        self.bytes -= queue.bytes
        return queue.batches
    }
}
