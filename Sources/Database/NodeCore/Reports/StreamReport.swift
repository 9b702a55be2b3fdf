import Catalog
public import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
public import Primitives
import RaftGroups

/// The state of a stream in the partitions that this node leads.
public struct StreamReport: Sendable {
    public struct PartitionState: Sendable {
        public var partition: PartitionID
        public var range: KeyRange
        /// Whether the partition was split or merged; it keeps its shards but opens no new ones.
        public var isClosed: Bool
        /// Whether the oldest shard continues a shard of the parent partition.
        public var followsParent: Bool
        /// The log index at which the open shard starts.
        public var openShardStart: UInt64?
        /// The creation time of the oldest retained shard, or nil if none is left.
        public var keptSince: WallTime?
        public var bytes: UInt64
        /// The size above which the partition trims its oldest shards.
        public var bytesMax: UInt64
        /// Whether the size limit trimmed shards before their retention period ended.
        public var wasTrimmedEarly: Bool
    }

    public var table: String
    /// The table was deleted.
    public var isSealed: Bool
    public var stream: StreamDescription
    /// Whether the stream still receives changes.
    public var isEnabled: Bool
    /// The number of serving partitions.
    public var partitionCount: Int
    public var retiredCount: Int
    public var parts: [PartitionState]
}

extension NodeReporter {
    /// Returns a report for each readable stream, from this node's state only.
    public func streamReports(now: Instant) -> [StreamReport] {
        (self.context.catalog.deletedTables + self.context.catalog.tables).flatMap { table in
            table.readableStreams(
                at: self.context.turn.clocks.unskewed,
                retention: self.context.settings.shardLimits.keptFor
            ).map { stream in
                StreamReport(
                    table: table.name,
                    isSealed: self.context.catalog.table(table.id) == nil,
                    stream: stream,
                    isEnabled: stream == table.settings.stream,
                    partitionCount: self.context.catalog.partitions(of: table.id).count,
                    retiredCount: self.context.catalog.lineage.retired.count {
                        $0.table == table.id
                    },
                    parts: self.context.catalog.servingAndRetiredPartitions(of: table.id).compactMap
                    { partition in
                        self.streamPartitionState(
                            of: StreamID(stream.enabledAt),
                            partition.id,
                            now: now
                        )
                    }
                )
            }
        }
    }

    private func streamPartitionState(
        of stream: StreamID,
        _ id: PartitionID,
        now: Instant
    ) -> StreamReport.PartitionState? {
        guard let group = self.context.groups[partition: id],
            group.hasLeaderLease(self.context.turn.peers, now: now)
        else { return nil }
        let partition = group.partition
        let shards = partition.streams.all
        let own = shards.filter { $0.stream == stream }
        let keptFor = self.context.settings.shardLimits.keptFor
        let isShortened = partition.streams.shortenedAt.map {
            self.context.turn.clocks.unskewed.nanoseconds
                - min(self.context.turn.clocks.unskewed.nanoseconds, $0.nanoseconds) < keptFor
        }
        return StreamReport.PartitionState(
            partition: id,
            range: partition.range,
            isClosed: partition.stage == .closed,
            followsParent: own.first?.subShards[0].parentPartition != nil,
            openShardStart: own.last.flatMap { $0.end == nil ? $0.start : nil },
            keptSince: own.first?.openedAt,
            bytes: partition.shardBytes(of: stream),
            // A closed partition no longer grows, and leaves its remaining budget to others.
            bytesMax: partition.stage == .closed
                ? partition.shardBytes(of: stream)
                : self.context.turn.settings.shardLimits.bytesMax,
            // Trimming affects only the oldest retained stream and streams with no shards left.
            wasTrimmedEarly: isShortened == true && (own.isEmpty || shards.first?.stream == stream)
        )
    }
}
