import Catalog
import DataModel
import DynamoAPI
public import GlobalReplication
import PartitionStore
import Placement
public import Primitives
import Raft
import RaftGroups

/// Routes global index updates and reports their progress.
///
/// Each table partition reads its own log and sends the resulting entries to the partitions of its
/// indexes.
extension Node {
    // MARK: Sending

    /// Makes local leaders feed exactly the indexes that the catalog lists.
    mutating func reconcileIndexReaders() {
        for position in self.catalog.tables.indices
        where !self.catalog.tables[position].options.globals.isEmpty {
            for partition in self.catalog.raftGroups(of: self.catalog.tables[position].id) {
                self.groups[partition: partition.id]?.reconcileIndexReaders(&self.turn)
            }
        }
    }

    /// Sends pending changes to every index of a partition that this node leads.
    mutating func feedIndexes(_ group: PartitionReplica) {
        let indexes = group.indexesToFeed(&self.turn)
        guard !indexes.isEmpty else { return }
        for index in indexes {
            group.feedIndex(index, self.catalog.map, &self.turn)
            self.executeOutputs(of: group)
            group.recordIndexCursor(index, &self.turn)
        }
        group.trimFeed()
    }

    /// Sends part of a batch to the leader of an index partition or child, if one is known.
    mutating func sendFeedBatch(
        _ batch: FeedBatch,
        _ origin: FeedPartID,
        to id: PartitionID,
        of group: PartitionReplica
    ) {
        guard let partition = self.catalog.map.partition(id) else { return }
        let work: PartitionWork =
            switch batch {
            case .index(let batch): .index(batch)
            case .transfer(let transferBatch): .transferBatch(transferBatch)
            }
        if self.localLeader(of: id) != nil {
            group.markPartSent(origin)
            self.perform(work, on: id, for: .feed(origin))
        } else if let node = self.forwardingTarget(for: partition) {
            group.markPartSent(origin)
            let deadline = self.turn.now + NodeLimits.forwardTimeout
            let call = self.requests.registerCall(node, .feed(origin), in: id, until: deadline)
            self.outbox.send(.work(call: call, id, work), to: node)
        }
    }

    mutating func handleFeedResult(_ origin: FeedPartID, _ result: WorkResult) {
        let isApplied = if case .written = result { true } else { false }
        guard let group = self.groups[partition: origin.source] else { return }
        group.finishPart(origin, isApplied: isApplied, &self.turn)
        self.executeOutputs(of: group)
    }

    // MARK: At the index

    /// Returns whether a replica has its index's backfill, or needs none because the index is
    /// deleted.
    func holdsBackfill(_ group: PartitionReplica) -> Bool {
        if group.holdsBackfill || group.partition.descriptor.entriesOf == nil { return true }
        guard let (_, index) = self.catalog.index(group.home) else { return true }
        return group.checkBackfill(isExpected: index.isAdded && index.status != .deleting)
    }

    // MARK: Progress

    /// Reports to the catalog leader which partitions are ready for indexes being created.
    mutating func reportIndexProgress() {
        guard self.catalogLeader != nil else { return }
        let own = self.settings.region
        for position in self.catalog.layouts.indices
        where self.catalog.layouts[position].isCreatingIndexes {
            let table = self.catalog.tables[position]
            let isBeingMade = table.isBeingCreated(in: own)
            for index in table.options.globals where isBeingMade || index.status == .creating {
                for partition in self.partitions(readyFor: index, of: table, now: self.turn.now) {
                    self.sendToCatalogLeader(.partitionReady(index.id, partition))
                }
            }
        }
    }

    /// Returns the locally led partitions of an index, and those of its table that have backfilled
    /// it.
    private func partitions(
        readyFor index: IndexRecord,
        of table: TableRecord,
        now: Instant
    ) -> [PartitionID] {
        func leaseholder(_ partition: PlacedPartition) -> PartitionReplica? {
            guard let group = self.groups[partition: partition.id],
                group.hasLeaderLease(self.turn.peers, now: now)
            else { return nil }
            return group
        }
        let sources = self.catalog.partitions(of: table.id).filter { partition in
            // An ancestor may still have to send the entries of a child's inherited items.
            guard let group = leaseholder(partition), !group.lineage.awaitsIndexes else { return false }
            // A partition that has never held an item has nothing to catch up on.
            if self.settings.isImmediate, group.partition.newest != .zero,
                !group.hasCaughtUp(index.id)
            {
                return false
            }
            return group.partition.indexes.contains { $0.id == index.id && $0.isBackfilled }
        }
        let own = self.catalog.partitions(of: index.id).filter { leaseholder($0) != nil }
        return (sources + own).map(\.id)
    }

    // MARK: Reports

    /// The lag of the indexes of tables with partitions led here.
    public func indexLag(lastSeconds seconds: Int, now: Instant) -> [IndexLag] {
        var found: [IndexLag] = []
        for table in self.catalog.visibleTables where !table.options.globals.isEmpty {
            let owing = self.catalog.lineage.retired.filter {
                $0.table == table.id && $0.hasPendingIndexChanges
            }
            let sources = self.catalog.partitions(of: table.id).map(\.id) + owing.map(\.id)
            for index in table.options.globals {
                let meter = self.turn.indexLag.entries.first { $0.id == index.id }?.meter
                // An isolated leader does not know its successor's backlog.
                let progress = sources.compactMap { self.groups[partition: $0] }
                    .filter { $0.isActiveLeader(self.turn.peers, now: now) }
                    .compactMap { $0.indexProgress.first { $0.id == index.id } }
                let lag = IndexLag(
                    table: table.name,
                    index: index.name,
                    histogram: meter?.lags.window(seconds: seconds, now: now) ?? Histogram(),
                    backlogEntries: progress.reduce(0) { $0 + $1.backlogEntries },
                    oldest: progress.compactMap(\.oldest).map(now.since).max() ?? 0,
                    partitionsLed: progress.count,
                    partitions: sources.count
                )
                found.append(lag)
            }
        }
        return found
    }
}

/// The lag of one index from commit to acknowledgement, measured at the table's leaders.
public struct IndexLag: Sendable {
    public var table: String
    public var index: String
    public var histogram: Histogram
    /// Log entries not yet read for the index, over all partitions led here.
    public var backlogEntries: UInt64
    /// The age of the oldest batch in flight, since its commit.
    public var oldest: Nanoseconds
    /// The number of table partitions that the backlog covers, out of `partitions`.
    public var partitionsLed: Int
    public var partitions: Int
}
