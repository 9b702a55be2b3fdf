public import Catalog
public import DataModel
import DynamoAPI
import PartitionStore
public import Placement
public import Primitives
import Raft
import RaftGroups

/// How a table or a global index is cut, by this node's catalog, and how its replicas here stand.
public struct CutReport: Sendable {
    public struct Replica: Sendable {
        public var partition: PartitionID
        /// Present while it leads.
        public var lead: Lead?
        /// Of the last period; nil when nothing was asked of it.
        public var meter: HeatMeter?
    }

    public struct Lead: Sendable {
        public var term: UInt64
        public var items: UInt64
        public var bytes: UInt64
        /// Of its bytes, if that was looked for.
        public var middle: SplitPoint?
        public var hasShards: Bool
        public var hasConflicts: Bool
    }

    public var table: String
    public var index: String?
    public var notation: KeyNotation
    public var bornWith: Int
    public var serving: [PlacedPartition]
    public var underWay: [Succession]
    public var history: [Succession]
    public var retired: [RetiredPartition]
    /// The numbers of the triggers that read the table's changes.
    public var triggers: [UInt64]
    public var replicas: [Replica]
}

extension Node {
    /// Of one table or of all, each with its global indexes behind it.
    public func cutReports(of name: String?, now: Instant) -> [CutReport] {
        let tables = name.map { self.catalog.table(named: $0).map { [$0] } ?? [] }
        return (tables ?? self.catalog.visibleTables).flatMap { table in
            [self.cutReport(table, nil, now)]
                + table.options.globals.map { self.cutReport(table, $0, now) }
        }
    }

    /// How long the last period of the meters was; nil before the first is over.
    public var heatPeriod: Nanoseconds? { self.gate.heat.last?.span }

    /// Known only to the leader of the catalog.
    public func hot(_ partition: PartitionID) -> SplitPolicy.Hot? {
        self.heat.policy.hot[partition]
    }

    /// Why a split or a merge would not begin, by this node's catalog.
    public func refusal(of reshaping: Reshaping) -> ReshapingRefusal? {
        self.catalog.refusal(of: reshaping)
    }

    private func cutReport(_ table: TableRecord, _ index: IndexRecord?, _ now: Instant) -> CutReport
    {
        let (home, lineage) = (index?.id ?? table.id, self.catalog.lineage)
        return CutReport(
            table: table.name,
            index: index?.name,
            notation: KeyNotation(table.schema, index: index?.definition),
            bornWith: table.partitionCount,
            serving: self.catalog.partitions(of: home),
            underWay: lineage.underWay.filter { $0.home == home },
            history: lineage.history.filter { $0.home == home },
            retired: lineage.retired.filter { $0.home == home },
            triggers: index == nil ? table.streamReaders.map(\.number) : [],
            replicas: self.catalog.groups(of: home).compactMap { self.groups[partition: $0.id] }
                .map { group in
                    CutReport.Replica(
                        partition: group.id,
                        lead: self.cutLead(group, now),
                        meter: self.gate.heat.last?.meters[group.id]
                    )
                }
        )
    }

    private func cutLead(_ group: PartitionReplica, _ now: Instant) -> CutReport.Lead? {
        guard group.leads(self.turn.peers, now: now) else { return nil }
        let partition = group.partition
        return CutReport.Lead(
            term: group.term.value,
            items: partition.itemCount,
            bytes: partition.sizeBytes,
            middle: self.heat.surveys.middle(of: group.id, bytes: partition.sizeBytes),
            hasShards: !group.shards.isEmpty,
            hasConflicts: partition.ledger.entries > 0
        )
    }
}
