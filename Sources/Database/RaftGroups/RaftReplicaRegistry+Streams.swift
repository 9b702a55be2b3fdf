import PartitionStore
public import Primitives

/// The open shard of a partition, by the log entry that opened it.
public struct OpenShard: Hashable, Sendable {
    public var partition: PartitionID
    public var start: UInt64

    public init(_ partition: PartitionID, start: UInt64) {
        self.partition = partition
        self.start = start
    }
}

/// Limits the age and size of a node's streams.
extension RaftReplicaRegistry {
    /// Makes leaders close old or full shards and trim expired ones.
    ///
    /// `bytesMax` is the budget for the streams of all local partitions.
    public func enforceStreamRetention(bytesMax: UInt64, _ turn: inout EventLoopContext) {
        var growing = 0
        var ended: [UInt64] = []
        for case let group? in self.partitions {
            guard let last = group.shards.last else { continue }
            if last.end == nil { growing += 1 } else { ended.append(group.shardBytes) }
        }
        turn.settings.shardLimits.bytesMax = StreamStorageBudget.byteLimitPerPartition(
            of: bytesMax,
            growing: growing,
            ended: ended
        )
        // Include partitions without a shard, since the log may have rejected their first one.
        for case let group? in self.partitions { group.reconcileStreamShards(&turn) }
        self.limitUnstreamedEntries(to: bytesMax, &turn)
    }

    /// Copies disabled streams out of the logs while they retain over `bytesMax` of later writes.
    ///
    /// The replica that retains most comes first. Below the limit a copy would only cost writes.
    private func limitUnstreamedEntries(to bytesMax: UInt64, _ turn: inout EventLoopContext) {
        var candidates: [(group: PartitionReplica, bytes: UInt64, after: UInt64)] = []
        for case let group? in self.partitions where !group.isInstalling {
            group.deleteCopiesOfTrimmedShards()
            let (bytes, after) = group.unstreamedEntries()
            if bytes > 0 { candidates.append((group, bytes, after)) }
        }
        var total = candidates.reduce(0) { $0 + $1.bytes }
        guard total > bytesMax else { return }
        var budget = RaftGroupLimits.streamCopyTurnBytes
        for candidate in candidates.sorted(by: { $0.bytes > $1.bytes }) where total > bytesMax {
            candidate.group.copyShards(through: candidate.after, budget: &budget, &turn)
            total -= candidate.bytes
        }
    }

    /// Rolls over the given shards, skipping those that are already closed.
    public func rollOverShards(_ shards: [OpenShard], _ turn: inout EventLoopContext) {
        for shard in shards {
            self[partition: shard.partition]?.reconcileStreamShards(rollingOver: shard.start, &turn)
        }
    }
}

/// Divides a node's stream storage among its partitions.
public enum StreamStorageBudget {
    /// Returns the byte limit per partition.
    ///
    /// An ended stream keeps its size, up to an equal share, and growing streams divide the rest.
    /// Short-lived tables therefore cost the others little.
    public static func byteLimitPerPartition(of bytesMax: UInt64, growing: Int, ended: [UInt64])
        -> UInt64
    {
        var left = bytesMax
        var takers = UInt64(growing + ended.count)
        for bytes in ended.sorted() where bytes <= left / takers {
            left -= bytes
            takers -= 1
        }
        return left / max(1, takers)
    }
}
