public import Catalog
public import DataModel
import DynamoAPI
public import GlobalReplication
import PartitionStore
public import Placement
public import Primitives
import Raft
import RaftGroups

/// The replication progress of one node's replicas.
///
/// Backlogs are computed from the reports of all nodes. If a region becomes unreachable, a lower
/// bound remains: its last reported count minus the changes that other regions have applied.
public struct ReplicationProgressReport: Equatable, Sendable {
    /// A table as this node's copy of the catalog has it.
    public struct Table: Equatable, Sendable {
        public var name: String
        public var id: TableID
        /// The serving partitions, in key order.
        public var partitions: [PlacedPartition]
        public var retired: [RetiredPartition]
        /// The table's replicas, including this region's; empty for a single-region table.
        public var replicas: [GlobalTableState.Replica]
        public var strong: MRSCRegions?
        /// Whether this MRSC replica was lost because it lacked permission for too long.
        public var isLost: Bool
    }

    /// A replica of a partition of a table that several regions have, or that has lost a write.
    public struct Replica: Equatable, Sendable {
        public var partition: PartitionID
        /// The region's own changes that are applied here.
        public var changes: UInt64
        /// Whether the partition has transferred its keys and makes no more changes.
        public var isClosed: Bool
        /// Other regions' changes that are applied here.
        public var inbound: [InboundReplicationCursors.Entry]
        /// Present while this replica leads.
        public var leaderState: LeaderState?
    }

    public struct LeaderState: Equatable, Sendable {
        /// The Raft term, which decides between two replicas that both claim to lead.
        public var term: UInt64
        public var links: [OutboundLink]
        /// The number of conflicts resolved; `conflictsKept` of them are still on record.
        public var conflicts: UInt64
        public var conflictsKept: UInt64
    }

    /// The replication link from a partition to one other region.
    public struct OutboundLink: Equatable, Sendable {
        public var destination: RegionID
        /// The last change that the region has acknowledged.
        public var acknowledged: UInt64
        /// The later changes that it has received early, which are not part of the backlog.
        public var early: UInt64
        public var backlogChanges: UInt64
        public var backlogBytes: UInt64
        /// The commit time of the oldest unacknowledged change.
        public var oldest: Instant?
    }

    /// The changes received from another region since this node started.
    public struct InboundChangeStats: Equatable, Sendable {
        public var source: RegionID
        public var count: UInt64
        /// The maximum lag during the last second, or nil if nothing arrived.
        public var maxLag: Nanoseconds?
    }

    public struct FinishedRepartition: Equatable, Sendable {
        public var repartition: Repartition
        public var table: String
        public var index: String?
        public var notation: KeyTextCodec
    }

    /// The number of repartitions reported, which is more than can finish between two polls.
    static let repartitionsMax = 2 * PartitionLineage.inFlightMax

    /// Whether the node serves, as its region's catalog has a leader.
    public var isReady: Bool
    /// The number of partitions that the node leads.
    public var leading: Int
    public var arrivals: [InboundChangeStats]
    /// The catalog version, which shows which of a region's reports has the newest tables.
    public var catalogVersion: UInt64
    public var tables: [Table]
    public var strongTables: [RegionalMRSCTableState]
    public var replicas: [Replica]
    /// The last splits and merges that have ended.
    public var repartitions: [FinishedRepartition]
}

extension NodeReporter {
    public func replicationProgress(now: Instant) -> ReplicationProgressReport {
        ReplicationProgressReport(
            isReady: self.context.isReady,
            leading: self.context.groups.partitions.count { group in
                guard let group, !group.isSealed else { return false }
                return group.isActiveLeader(self.context.turn.peers, now: now)
            },
            arrivals: self.context.turn.inboundLag.recent.map { source, arrivals in
                .init(source: source, count: arrivals.count, maxLag: arrivals.maxLag(now: now))
            },
            catalogVersion: self.context.catalog.version,
            tables: self.context.catalog.visibleTables.map { table in
                .init(
                    name: table.name,
                    id: table.id,
                    partitions: self.context.catalog.partitions(of: table.id),
                    retired: self.context.catalog.lineage.retired.filter { $0.table == table.id },
                    replicas: table.global?.replicas ?? [],
                    strong: table.global?.strong,
                    isLost: table.isLost
                )
            },
            strongTables: self.context.catalog.tables.compactMap {
                RegionalMRSCTableState(
                    $0,
                    self.context.catalog,
                    self.context.groups,
                    self.context.turn.peers,
                    now: now
                )
            },
            replicas: self.context.groups.partitions.compactMap { group in
                // Skip replicas that are installing a snapshot or being filled by their parent.
                guard let group, !group.isInstalling,
                    group.partition.stage != .inheriting,
                    group.partition.descriptor.isGlobal
                        || group.partition.conflictCounts.entries > 0
                else { return nil }
                let partition = group.partition
                // An isolated leader does not know its successor's backlog.
                let leads = group.isActiveLeader(self.context.turn.peers, now: now)
                return .init(
                    partition: group.id,
                    changes: partition.totals.changes,
                    isClosed: partition.stage == .closed,
                    inbound: partition.inbound.entries,
                    leaderState: leads
                        ? Self.leaderProgress(of: group, partition.conflictCounts) : nil
                )
            },
            repartitions: self.context.catalog.lineage.history.suffix(
                ReplicationProgressReport.repartitionsMax
            )
            .compactMap { self.finishedRepartition($0) }
        )
    }

    private func finishedRepartition(_ repartition: Repartition) -> ReplicationProgressReport
        .FinishedRepartition?
    {
        let index = self.context.catalog.findGlobalIndex(repartition.table)
        guard let table = index?.table ?? self.context.catalog.table(repartition.table) else {
            return nil
        }
        return .init(
            repartition: repartition,
            table: table.name,
            index: index?.index.name,
            notation: KeyTextCodec(table.schema, index: index?.index.definition)
        )
    }

    private static func leaderProgress(of group: PartitionReplica, _ ledger: ConflictCounts)
        -> ReplicationProgressReport.LeaderState
    {
        ReplicationProgressReport.LeaderState(
            term: group.term.value,
            links: group.backlogs.map { link in
                .init(
                    destination: link.region,
                    acknowledged: link.acknowledged,
                    early: link.early,
                    backlogChanges: link.changes,
                    backlogBytes: link.bytes,
                    oldest: link.oldest
                )
            },
            conflicts: ledger.entries,
            conflictsKept: min(ledger.entries, ConflictCounts.keptMax)
        )
    }
}
