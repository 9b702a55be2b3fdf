import Primitives

/// Changes of other regions that wait for write capacity, a queue for each partition.
///
/// They are not acknowledged, so they count as lag, and their sender keeps them: what does not fit
/// or is lost here comes again. They wait in order, or each would be taken for one behind a gap.
struct PacedBatches {
    private struct Queue {
        let partition: PartitionID
        var batches: [ReplicationBatch] = []
        var bytes = 0
    }

    /// Who was served last is at the end.
    private var queues: [Queue] = []
    private var bytes = 0

    var isEmpty: Bool { self.queues.isEmpty }
    var partitions: [PartitionID] { self.queues.map(\.partition) }

    func holds(_ partition: PartitionID) -> Bool {
        self.queues.contains { $0.partition == partition }
    }

    /// - Returns: false when it does not fit.
    mutating func append(_ batch: ReplicationBatch, to partition: PartitionID) -> Bool {
        let count = batch.batch.count
        guard self.bytes + count <= NodeLimits.pacedBytes else { return false }
        if !self.holds(partition) { self.queues.append(Queue(partition: partition)) }
        let place = self.queues.firstIndex { $0.partition == partition }!
        guard self.queues[place].bytes < NodeLimits.pacedBytesOfPartition,
            self.queues[place].batches.count < NodeLimits.pacedBatchesOfPartition
        else { return false }
        self.queues[place].batches.append(batch)
        self.queues[place].bytes += count
        self.bytes += count
        return true
    }

    /// All that wait for a partition, in the order of arrival.
    mutating func release(_ partition: PartitionID) -> [ReplicationBatch] {
        guard let place = self.queues.firstIndex(where: { $0.partition == partition }) else {
            return []
        }
        let queue = self.queues.remove(at: place)
        self.bytes -= queue.bytes
        return queue.batches
    }
}
