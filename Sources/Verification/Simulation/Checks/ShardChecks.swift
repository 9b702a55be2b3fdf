import NodeCore
import PartitionStore
import Primitives

/// Checks the sequence numbers and the retention of the shards of one table on one machine.
struct ShardChecks {
    /// The true time.
    private let now: UInt64
    private let retention: Nanoseconds?
    /// The partition that issued each sequence number seen so far.
    private var issuers: [StreamPosition: PartitionID] = [:]

    /// The tolerance for opening times, which advance by a millisecond for each sub-shard.
    private static let slack: Nanoseconds = .milliseconds(500)

    init(now: UInt64, retention: Nanoseconds?) {
        self.now = now
        self.retention = retention
    }

    /// Returns the first violation in a partition's shards.
    mutating func findViolation(in stream: ReplicaStreamRecords, of partition: PartitionID)
        -> String?
    {
        for record in stream.records {
            guard let other = self.issuers.updateValue(partition, forKey: record.position) else {
                continue
            }
            return "shares sequence number \(record.position.number) with partition \(other.number)"
        }
        let latest = self.now + Self.slack
        if stream.shards.all.contains(where: { $0.openedAt.nanoseconds > latest }) {
            return "has a shard from the future, which will outlast the retention period"
        }
        // The oldest shard opened when its parent, which has expired, closed.
        guard stream.shards.shortenedAt == nil, let oldest = stream.shards.all.first,
            oldest.subShards[0].parent != nil, oldest.subShards[0].parentPartition == nil,
            latest - oldest.openedAt.nanoseconds < self.retention ?? .max
        else { return nil }
        return "lost a shard before the retention period ended"
    }
}
