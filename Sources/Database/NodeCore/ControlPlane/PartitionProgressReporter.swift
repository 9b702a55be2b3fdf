import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Builds the reports with which partitions inform the catalog's leader of their progress.
enum PartitionProgressReporter {
    /// Returns the report that a partition has a leader, if its table waits for one.
    static func partitionReadyReport(of group: PartitionReplica, _ context: NodeContext) -> Message?
    {
        guard
            context.catalog.table(group.tableOrIndex)?.needsReadinessReports(
                in: context.settings.region
            ) == true
        else { return nil }
        return .partitionReady(group.tableOrIndex, group.id)
    }

    /// Returns the reports on tables that are changing.
    ///
    /// Every round repeats them, so a new leader of the catalog receives them too.
    static func tableProgressReports(_ context: NodeContext) -> [Message] {
        guard context.catalogLeader != nil else { return [] }
        var messages: [Message] = []
        for position in context.catalog.unsettled {
            let table = context.catalog.tables[position]
            let own = table.global?[context.settings.region]
            let isLeaving = own?.status == .deleting || own?.disassociation != nil
            for partition in context.catalog.servingAndRetiredPartitions(of: table.id) {
                if isLeaving, self.cannotElectLeader(partition, context) {
                    messages.append(.partitionLost(table.id, partition.id))
                }
                guard let group = context.groups[partition: partition.id], group.isReadyLeader
                else {
                    continue
                }
                // An isolated leader still considers itself the leader.
                if group.hasLeaderLease(context.turn.peers, now: context.turn.now),
                    let ready = self.partitionReadyReport(of: group, context)
                {
                    messages.append(ready)
                }
                for report in self.progressReports(of: table, group, context)
                    + self.streamReadyReports(of: table, group, context)
                {
                    messages.append(.partitionReport(table.id, report))
                }
            }
        }
        return messages
    }

    /// Returns whether a partition assigned to this node cannot elect a leader, by local knowledge.
    ///
    /// Either the local replica is missing, or the group has lost a majority of its members.
    static func cannotElectLeader(_ partition: PlacedPartition, _ context: NodeContext)
        -> Bool
    {
        guard context.localReplicaID(of: partition.id) != nil else { return false }
        guard let group = context.groups[partition.id] else { return true }
        let voters = group.members.voters
        return voters.count(where: context.catalog.isOnCurrentNodeIncarnation) <= voters.count / 2
    }

    /// Returns a local leader's replication progress toward joining regions, or toward all regions
    /// while this one leaves the table.
    private static func progressReports(
        of table: TableRecord,
        _ group: PartitionReplica,
        _ context: NodeContext
    ) -> [PartitionProgressReport] {
        let replicas = table.global?.destinations ?? []
        var reports = replicas.filter {
            $0.status == .creating && !$0.isBackfilled
                && (group.hasBackfilled($0.region, joined: $0.joined)
                    || group.hasQuorumContact(with: $0.region, now: context.turn.now))
        }.map { PartitionProgressReport(.filled, group.id, $0) }
        if let since = table.global?.id.createdAt, group.isOccupied {
            reports.append(
                PartitionProgressReport(.occupied, group.id, in: context.settings.region, at: since)
            )
        }
        // A new replica waits for its initial indexes, but not for those added later.
        let indexes = table.options.globals.filter { !$0.isAdded && $0.status != .deleting }
        if let own = replicas.first(where: { $0.region == context.settings.region }),
            own.status == .creating, own.isBackfilled,
            group.hasIndexedInitialLoad(indexes.map(\.id))
        {
            reports.append(PartitionProgressReport(.indexed, group.id, own))
        }
        // An isolated leader does not know which writes its successor has accepted.
        if table.global?.status(of: context.settings.region) == .deleting,
            group.hasLeaderLease(context.turn.peers, now: context.turn.now)
        {
            reports += replicas.filter {
                group.hasReplicatedAll(to: $0.region, joined: $0.joined)
                    || group.hasSharedLogEnded(in: $0.region)
            }.map {
                PartitionProgressReport(.passedOn, group.id, $0)
            }
        }
        if let boundary = table.global?.drainCutoffTimestamp(of: context.settings.region),
            group.hasLeaderLease(context.turn.peers, now: context.turn.now)
        {
            reports += replicas.filter {
                group.hasReplicatedWrites(to: $0.region, joined: $0.joined, through: boundary)
            }
            .map { PartitionProgressReport(group.id, drainedTo: $0, at: boundary) }
        }
        return reports
    }

    /// Returns reports that a local leader retains changes for a new stream or export.
    private static func streamReadyReports(
        of table: TableRecord,
        _ group: PartitionReplica,
        _ context: NodeContext
    ) -> [PartitionProgressReport] {
        guard group.hasDesiredStream else { return [] }
        let own = context.settings.region
        var reports: [PartitionProgressReport] = []
        if let stream = table.openingStream {
            reports.append(
                PartitionProgressReport(.streamed, group.id, in: own, at: stream.enabledAt)
            )
        }
        if let export = table.enablingKinesisExport,
            group.readerCheckpoint(for: export.number) != nil
        {
            reports.append(
                PartitionProgressReport(.exported, group.id, in: own, at: export.enabledAt)
            )
        }
        return reports
    }

    /// Returns a report for each partition that is ready for a new global index.
    ///
    /// Every round repeats them, so a new leader of the catalog receives them too.
    static func indexReadyReports(_ context: NodeContext) -> [Message] {
        guard context.catalogLeader != nil else { return [] }
        var messages: [Message] = []
        let own = context.settings.region
        for position in context.catalog.layouts.indices
        where context.catalog.layouts[position].isCreatingIndexes {
            let table = context.catalog.tables[position]
            let isBeingMade = table.isBeingCreated(in: own)
            for index in table.options.globals where isBeingMade || index.status == .creating {
                for partition in self.partitionsReadyForIndex(
                    index,
                    of: table,
                    now: context.turn.now,
                    context
                ) {
                    messages.append(.partitionReady(index.id, partition))
                }
            }
        }
        return messages
    }

    /// Returns the locally led partitions of an index, and those of its table that have backfilled
    /// it.
    private static func partitionsReadyForIndex(
        _ index: IndexRecord,
        of table: TableRecord,
        now: Instant,
        _ context: NodeContext
    ) -> [PartitionID] {
        func leaseholder(_ partition: PlacedPartition) -> PartitionReplica? {
            guard let group = context.groups[partition: partition.id],
                group.hasLeaderLease(context.turn.peers, now: now)
            else { return nil }
            return group
        }
        let sources = context.catalog.partitions(of: table.id).filter { partition in
            // An ancestor may still have to send the entries of a child's inherited items.
            guard let group = leaseholder(partition), !group.lineage.awaitsIndexes else {
                return false
            }
            // A partition that has never held an item has nothing to catch up on.
            if context.settings.isImmediate, group.partition.newestTimestamp != .zero,
                !group.isIndexCaughtUp(index.id)
            {
                return false
            }
            return group.partition.indexes.contains { $0.id == index.id && $0.isBackfilled }
        }
        let own = context.catalog.partitions(of: index.id).filter { leaseholder($0) != nil }
        return (sources + own).map(\.id)
    }
}
