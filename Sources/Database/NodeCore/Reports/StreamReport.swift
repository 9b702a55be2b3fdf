import Catalog
public import DynamoAPI
import PartitionStore
import Placement
public import Primitives
import RaftGroups

/// A stream of this region, as far as its partitions are led here.
public struct StreamReport: Sendable {
    public struct Part: Sendable {
        public var partition: PartitionID
        public var range: KeyRange
        /// It was split or merged: it keeps its shards, and opens none.
        public var isClosed: Bool
        /// Its oldest shard goes on from one of its parent.
        public var followsParent: Bool
        /// The log entry that opened the shard which takes changes in.
        public var open: UInt64?
        /// Nil when no shard of the stream is left.
        public var keptSince: WallTime?
        public var bytes: UInt64
        /// With more than this the partition forgets its oldest shards.
        public var bytesMax: UInt64
        /// It had to, before their time.
        public var isShortened: Bool
    }

    public var table: String
    /// The table was deleted.
    public var isSealed: Bool
    public var stream: StreamDescription
    /// It shows what changes now.
    public var isOn: Bool
    /// Those that serve, and those that are retired.
    public var partitionCount: Int
    public var retiredCount: Int
    public var parts: [Part]
}

extension Node {
    /// All that can be read, with what this node knows alone.
    public func streamReports(now: Instant) -> [StreamReport] {
        (self.catalog.sealedTables + self.catalog.tables).flatMap { table in
            table.streams(at: self.turn.wall, keptFor: self.settings.shards.keptFor).map { stream in
                StreamReport(
                    table: table.name,
                    isSealed: self.catalog.table(table.id) == nil,
                    stream: stream,
                    isOn: stream == table.settings.stream,
                    partitionCount: self.catalog.partitions(of: table.id).count,
                    retiredCount: self.catalog.lineage.retired.count { $0.home == table.id },
                    parts: self.catalog.writers(of: table.id).compactMap { partition in
                        self.part(of: StreamID(stream.enabledAt), partition.id, now: now)
                    }
                )
            }
        }
    }

    private func part(
        of stream: StreamID,
        _ id: PartitionID,
        now: Instant
    ) -> StreamReport.Part? {
        guard let group = self.groups[partition: id], group.leadsAlone(self.turn.peers, now: now)
        else { return nil }
        let partition = group.partition
        let shards = partition.streams.all
        let own = shards.filter { $0.stream == stream }
        let keptFor = self.settings.shards.keptFor
        let isShortened = partition.streams.shortenedAt.map {
            self.turn.wall.nanoseconds - min(self.turn.wall.nanoseconds, $0.nanoseconds) < keptFor
        }
        return StreamReport.Part(
            partition: id,
            range: partition.range,
            isClosed: partition.stage == .closed,
            followsParent: own.first?.strands[0].parentPartition != nil,
            open: own.last.flatMap { $0.end == nil ? $0.start : nil },
            keptSince: own.first?.openedAt,
            bytes: partition.shardBytes(of: stream),
            // What is closed grows no more, and leaves the rest of the room to others.
            bytesMax: partition.stage == .closed
                ? partition.shardBytes(of: stream) : self.turn.settings.shards.bytesMax,
            // Only the oldest stream that is kept can have lost anything, or one that has lost all.
            isShortened: isShortened == true && (own.isEmpty || shards.first?.stream == stream)
        )
    }
}
