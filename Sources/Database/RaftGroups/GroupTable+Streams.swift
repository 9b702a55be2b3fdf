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

/// How long streams are kept on a node, and how much of them.
extension GroupTable {
    /// Leaders close shards that are old or full, and forget those that nobody can want any more.
    ///
    /// `bytesMax` is what the streams of all partitions here may take.
    public func keepStreams(bytesMax: UInt64, _ turn: inout Turn) {
        var growing = 0
        var ended: [UInt64] = []
        for case let group? in self.partitions {
            guard let last = group.shards.last else { continue }
            if last.end == nil { growing += 1 } else { ended.append(group.shardBytes) }
        }
        turn.settings.shards.bytesMax = StreamRoom.share(
            of: bytesMax,
            growing: growing,
            ended: ended
        )
        // Also where there is none yet: the first one may have found no room in the log.
        for case let group? in self.partitions { group.openStreams(&turn) }
    }

    /// An operator wants the next shards now; those that have given way already stay as they are.
    public func rollShards(_ shards: [OpenShard], _ turn: inout Turn) {
        for shard in shards {
            self[partition: shard.partition]?.openStreams(rolls: shard.start, &turn)
        }
    }
}

/// How the partitions of a node share the room for streams.
public enum StreamRoom {
    /// What each may keep at most.
    ///
    /// Streams that have ended take what they have, up to an equal share, and leave the rest to
    /// those that still grow: tables that come and go cost the others little.
    public static func share(of bytesMax: UInt64, growing: Int, ended: [UInt64]) -> UInt64 {
        var left = bytesMax
        var takers = UInt64(growing + ended.count)
        for bytes in ended.sorted() where bytes <= left / takers {
            left -= bytes
            takers -= 1
        }
        return left / max(1, takers)
    }
}
