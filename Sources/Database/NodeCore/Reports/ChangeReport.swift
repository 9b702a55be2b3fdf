public import Catalog
public import DataModel
import DynamoAPI
public import GlobalReplication
import PartitionStore
public import Placement
public import Primitives
import Raft
import RaftGroups

/// How far the replicas of one node are with the changes of every region.
///
/// Whoever listens to all nodes can count backlogs from such reports. When a region falls silent,
/// the least that is missing is still known: what it had counted, less what others hold of it.
public struct ChangeReport: Equatable, Sendable {
    /// A table as this node's copy of the catalog has it.
    public struct Table: Equatable, Sendable {
        public var name: String
        /// Those that serve, in the order of their keys.
        public var partitions: [PlacedPartition]
        public var retired: [RetiredPartition]
        /// The regions that it is linked with, this one included; empty for a table of its own.
        public var replicas: [GlobalState.Replica]
        public var strong: StrongRegions?
        /// It was a replica of a strong table, and was denied for too long.
        public var isLost: Bool
    }

    /// A replica of a partition of a table that several regions have, or that has lost a write.
    public struct Replica: Equatable, Sendable {
        public var partition: PartitionID
        /// The region's own changes that are applied here.
        public var changes: UInt64
        /// It has handed its keys over, and makes no more.
        public var isClosed: Bool
        /// Other regions' changes that are applied here.
        public var inbound: [InboundCursors.Entry]
        /// Present while this replica leads.
        public var lead: Lead?
    }

    public struct Lead: Equatable, Sendable {
        /// Of two that both mean to lead, the later is right.
        public var term: UInt64
        public var ways: [Way]
        /// How many conflicts the partition has decided, and how many of them it still knows.
        public var conflicts: UInt64
        public var conflictsKept: UInt64
    }

    /// From a partition to one other region.
    public struct Way: Equatable, Sendable {
        public var destination: RegionID
        /// The last change that the region has acknowledged.
        public var acknowledged: UInt64
        /// The later changes that it has received early, which are not part of the backlog.
        public var early: UInt64
        public var backlogChanges: UInt64
        public var backlogBytes: UInt64
        /// The commit of the oldest change that is not acknowledged.
        public var oldest: Instant?
    }

    /// What came in from another region since this node's start.
    public struct Arrivals: Equatable, Sendable {
        public var source: RegionID
        public var count: UInt64
        /// The longest that a change of the last second took; nil when none came.
        public var longest: Nanoseconds?
    }

    public struct Ended: Equatable, Sendable {
        public var succession: Succession
        public var table: String
        public var index: String?
        public var notation: KeyNotation
    }

    /// More than end between two questions.
    static let successionsMax = 2 * Lineage.underWayMax

    /// Whether the node serves, as its region's catalog has a leader.
    public var isReady: Bool
    /// Partitions that it leads.
    public var leading: Int
    public var arrivals: [Arrivals]
    /// Of two reports from one region, the one with the greater version has the later tables.
    public var catalogVersion: UInt64
    public var tables: [Table]
    public var strongTables: [StrongReport]
    public var replicas: [Replica]
    /// The last splits and merges that have ended.
    public var successions: [Ended]
}

extension Node {
    public func changeReport(now: Instant) -> ChangeReport {
        ChangeReport(
            isReady: self.isReady,
            leading: self.groups.partitions.count { group in
                guard let group, !group.isSealed else { return false }
                return group.leads(self.turn.peers, now: now)
            },
            arrivals: self.turn.inboundLag.recent.map { source, arrivals in
                .init(source: source, count: arrivals.count, longest: arrivals.longest(now: now))
            },
            catalogVersion: self.catalog.version,
            tables: self.catalog.visibleTables.map { table in
                .init(
                    name: table.name,
                    partitions: self.catalog.partitions(of: table.id),
                    retired: self.catalog.lineage.retired.filter { $0.home == table.id },
                    replicas: table.global?.replicas ?? [],
                    strong: table.global?.strong,
                    isLost: table.isLost
                )
            },
            strongTables: self.catalog.tables.compactMap {
                StrongReport($0, self.catalog, self.groups, self.turn.peers, now: now)
            },
            replicas: self.groups.partitions.compactMap { group in
                // While a snapshot comes in, or an heir is filled, nothing of the replica counts.
                guard let group, !group.isInstalling,
                    group.partition.stage != .inheriting,
                    group.partition.descriptor.isGlobal || group.partition.ledger.entries > 0
                else { return nil }
                let partition = group.partition
                // A leader that is cut off does not know what a successor has left unsent.
                let leads = group.leads(self.turn.peers, now: now)
                return .init(
                    partition: group.id,
                    changes: partition.totals.changes,
                    isClosed: partition.stage == .closed,
                    inbound: partition.inbound.entries,
                    lead: leads ? Self.lead(of: group, partition.ledger) : nil
                )
            },
            successions: self.catalog.lineage.history.suffix(ChangeReport.successionsMax)
                .compactMap { self.ended($0) }
        )
    }

    private func ended(_ succession: Succession) -> ChangeReport.Ended? {
        let index = self.catalog.index(succession.home)
        guard let table = index?.table ?? self.catalog.table(succession.home) else { return nil }
        return .init(
            succession: succession,
            table: table.name,
            index: index?.index.name,
            notation: KeyNotation(table.schema, index: index?.index.definition)
        )
    }

    private static func lead(of group: PartitionReplica, _ ledger: LedgerCounts)
        -> ChangeReport.Lead
    {
        ChangeReport.Lead(
            term: group.term.value,
            ways: group.backlogs.map { way in
                .init(
                    destination: way.region,
                    acknowledged: way.acknowledged,
                    early: way.early,
                    backlogChanges: way.changes,
                    backlogBytes: way.bytes,
                    oldest: way.oldest
                )
            },
            conflicts: ledger.entries,
            conflictsKept: min(ledger.entries, LedgerCounts.keptMax)
        )
    }
}
