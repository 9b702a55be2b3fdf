public import Catalog
public import DataModel
import DynamoAPI
import PartitionStore
public import Placement
public import Primitives
import Raft
import RaftGroups

/// The partitions of a table or global index, and the state of their local replicas.
public struct PartitioningReport: Sendable {
    public struct Replica: Sendable {
        public var partition: PartitionID
        /// The leader's statistics, or nil on a follower.
        public var leaderState: LeaderState?
        /// The load during the last period, or nil if there were no requests.
        public var meter: LoadMeter?
    }

    public struct LeaderState: Sendable {
        public var term: UInt64
        public var items: UInt64
        public var bytes: UInt64
        /// The split point that halves the bytes, if a scan has found it.
        public var midpoint: SplitPoint?
        public var hasShards: Bool
        public var hasConflicts: Bool
    }

    public var table: String
    public var index: String?
    /// The ID of the table or index, which is part of each partition's position on the ring.
    public var id: TableID
    public var notation: KeyTextCodec
    public var initialCount: Int
    public var serving: [PlacedPartition]
    public var inFlight: [Repartition]
    public var history: [Repartition]
    public var retired: [RetiredPartition]
    /// The numbers of the triggers that read the table's changes.
    public var triggers: [UInt64]
    public var replicas: [Replica]
}

extension NodeReporter {
    /// Returns reports for one table or all, each followed by those of its global indexes.
    public func partitioningReports(of name: String?, now: Instant) -> [PartitioningReport] {
        let tables = name.map { self.context.catalog.table(named: $0).map { [$0] } ?? [] }
        return (tables ?? self.context.catalog.visibleTables).flatMap { table in
            [self.partitioningReport(of: table, index: nil, now: now)]
                + table.options.globals.map {
                    self.partitioningReport(of: table, index: $0, now: now)
                }
        }
    }

    /// The length of the last load period, or nil during the first.
    public var loadPeriod: Nanoseconds? { self.context.admission.loadMeters.lastPeriod?.span }

    /// Returns a hot partition's state, which only the catalog leader knows.
    public func hotPartitionState(_ partition: PartitionID) -> SplitPolicy.HotPartition? {
        self.autoSplit.policy.hotPartitions[partition]
    }

    /// Returns the reason why the local catalog would reject a split or merge.
    public func repartitionRejection(for reshaping: RepartitionPlan) -> RepartitionRejection? {
        self.context.catalog.repartitionRejection(for: reshaping)
    }

    private func partitioningReport(of table: TableRecord, index: IndexRecord?, now: Instant)
        -> PartitioningReport
    {
        let (home, lineage) = (index?.id ?? table.id, self.context.catalog.lineage)
        return PartitioningReport(
            table: table.name,
            index: index?.name,
            id: home,
            notation: KeyTextCodec(table.schema, index: index?.definition),
            initialCount: table.partitionCount,
            serving: self.context.catalog.partitions(of: home),
            inFlight: lineage.inFlight.filter { $0.table == home },
            history: lineage.history.filter { $0.table == home },
            retired: lineage.retired.filter { $0.table == home },
            triggers: index == nil ? table.streamReaders.map(\.number) : [],
            replicas: self.context.catalog.raftGroups(of: home).compactMap {
                self.context.groups[partition: $0.id]
            }
            .map { group in
                PartitioningReport.Replica(
                    partition: group.id,
                    leaderState: self.leaderState(of: group, now: now),
                    meter: self.context.admission.loadMeters.lastPeriod?.meters[group.id]
                )
            }
        )
    }

    private func leaderState(of group: PartitionReplica, now: Instant) -> PartitioningReport
        .LeaderState?
    {
        guard group.isActiveLeader(self.context.turn.peers, now: now) else { return nil }
        let partition = group.partition
        return PartitioningReport.LeaderState(
            term: group.term.value,
            items: partition.itemCount,
            bytes: partition.sizeBytes,
            midpoint: self.autoSplit.sizeScanner.splitPointBySize(
                of: group.id,
                bytes: partition.sizeBytes
            ),
            hasShards: !group.shards.isEmpty,
            hasConflicts: partition.conflictCounts.entries > 0
        )
    }
}
