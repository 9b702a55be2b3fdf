import Catalog
import DataModel
import DynamoAPI
public import GlobalReplication
import PartitionStore
import Placement
public import Primitives
import Raft
import RaftGroups

/// Keeping global indexes up: each partition of a table reads its own log and sends the partitions
/// of its indexes what it changes there. This is the way between the two, and what is told of it.
extension Node {
    // MARK: Sending

    /// Leaders look whether they feed the indexes that the catalog names.
    mutating func openIndexes() {
        for position in self.catalog.tables.indices
        where !self.catalog.tables[position].options.globals.isEmpty {
            for partition in self.catalog.groups(of: self.catalog.tables[position].id) {
                self.groups[partition: partition.id]?.openIndexes(&self.turn)
            }
        }
    }

    /// Goes on with every index of a partition that this node leads.
    mutating func feedIndexes(_ group: PartitionReplica) {
        let indexes = group.indexesToFeed(&self.turn)
        guard !indexes.isEmpty else { return }
        for index in indexes {
            group.feed(index, self.catalog.map, &self.turn)
            self.carryOut(group)
            group.recordIndex(index, &self.turn)
        }
        group.trimFeed()
    }

    /// Takes part of a batch to the leader of an index's partition or an heir, if there is one.
    mutating func send(
        _ batch: FeedBatch,
        _ origin: FeedOrigin,
        to id: PartitionID,
        of group: PartitionReplica
    ) {
        guard let partition = self.catalog.map.partition(id) else { return }
        let work: PartitionWork =
            switch batch {
            case .index(let batch): .index(batch)
            case .bequest(let bequest): .bequest(bequest)
            }
        if self.led(id) != nil {
            group.partDeparts(origin)
            self.perform(work, on: id, for: .feed(origin))
        } else if let node = self.workNode(for: partition) {
            group.partDeparts(origin)
            let deadline = self.turn.now + NodeLimits.forwardPatience
            let call = self.requests.call(node, .feed(origin), in: id, until: deadline)
            self.outbox.send(.work(call: call, id, work), to: node)
        }
    }

    mutating func feedPartDone(_ origin: FeedOrigin, _ result: WorkResult) {
        let isIn = if case .written = result { true } else { false }
        guard let group = self.groups[partition: origin.source] else { return }
        group.partDone(origin, isIn: isIn, &self.turn)
        self.carryOut(group)
    }

    // MARK: At the index

    /// Whether a replica has what its index is to hold from the beginning; one of an index that is
    /// deleted before never gets it.
    func holdsBackfill(_ group: PartitionReplica) -> Bool {
        if group.holdsBackfill || group.partition.descriptor.entriesOf == nil { return true }
        guard let (_, index) = self.catalog.index(group.home) else { return true }
        return group.takesBackfill(isExpected: index.isAdded && index.status != .deleting)
    }

    // MARK: Progress

    /// Tells the catalog's leader which partitions are ready for indexes that are being made.
    mutating func reportIndexes() {
        guard self.catalogLeader != nil else { return }
        let own = self.settings.region
        for position in self.catalog.layouts.indices
        where self.catalog.layouts[position].isCreatingIndexes {
            let table = self.catalog.tables[position]
            let isBeingMade = table.isBeingMade(in: own)
            for index in table.options.globals where isBeingMade || index.status == .creating {
                for partition in self.partitions(readyFor: index, of: table, now: self.turn.now) {
                    self.tellCatalog(.partitionReady(index.id, partition))
                }
            }
        }
    }

    /// Of those led here, the table's that have given the index all that they had, and the index's
    /// own.
    private func partitions(
        readyFor index: IndexRecord,
        of table: TableRecord,
        now: Instant
    ) -> [PartitionID] {
        func led(_ partition: PlacedPartition) -> PartitionReplica? {
            guard let group = self.groups[partition: partition.id],
                group.leadsAlone(self.turn.peers, now: now)
            else { return nil }
            return group
        }
        let sources = self.catalog.partitions(of: table.id).filter { partition in
            // What an heir has inherited of it may be an ancestor's to send still.
            guard let group = led(partition), !group.kin.awaitsIndexes else { return false }
            // A partition that has never held an item has nothing to catch up on.
            if self.settings.isImmediate, group.partition.newest != .zero,
                !group.hasCaughtUp(index.id)
            {
                return false
            }
            return group.partition.indexes.contains { $0.id == index.id && $0.isBackfilled }
        }
        let own = self.catalog.partitions(of: index.id).filter { led($0) != nil }
        return (sources + own).map(\.id)
    }

    // MARK: Reports

    /// The lag of the indexes of tables with partitions led here.
    public func indexLag(lastSeconds seconds: Int, now: Instant) -> [IndexLag] {
        var found: [IndexLag] = []
        for table in self.catalog.visibleTables where !table.options.globals.isEmpty {
            let owing = self.catalog.lineage.retired.filter {
                $0.home == table.id && $0.owesIndexes
            }
            let sources = self.catalog.partitions(of: table.id).map(\.id) + owing.map(\.id)
            for index in table.options.globals {
                let meter = self.turn.indexLag.entries.first { $0.id == index.id }?.meter
                // A leader that is cut off does not know what its successor has to send.
                let progress = sources.compactMap { self.groups[partition: $0] }
                    .filter { $0.leads(self.turn.peers, now: now) }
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

/// The lag of one index, as measured where changes are read: from commit to having been taken in.
public struct IndexLag: Sendable {
    public var table: String
    public var index: String
    public var histogram: Histogram
    /// Log entries not yet read for the index, over all partitions led here.
    public var backlogEntries: UInt64
    /// How long the oldest batch under way has been committed.
    public var oldest: Nanoseconds
    /// Of the table: those of which the backlog tells, and all.
    public var partitionsLed: Int
    public var partitions: Int
}
