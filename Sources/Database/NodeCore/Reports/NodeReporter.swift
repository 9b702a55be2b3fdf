public import Catalog
import DataModel
import DynamoAPI
public import GlobalReplication
public import PartitionStore
import Placement
public import Primitives
import Raft
public import RaftGroups

/// A read-only view of a node, for the control API and for simulations.
///
/// It shares the node's collections. Release it before the next step, or that step copies them.
public struct NodeReporter {
    let context: NodeContext
    let tables: CatalogController
    let replicas: ReplicaHost
    let snapshots: SnapshotTransfers
    let rebalancer: RebalanceController
    let triggers: TriggerController
    let autoSplit: AutoSplitController

    public var retainedData: RetainedData {
        RetainedData(self.context.groups, self.context.turn.storage)
    }

    /// The lag of the indexes of tables with partitions led here.
    public func indexLag(lastSeconds seconds: Int, now: Instant) -> [IndexLag] {
        var found: [IndexLag] = []
        for table in self.context.catalog.visibleTables where !table.options.globals.isEmpty {
            let owing = self.context.catalog.lineage.retired.filter {
                $0.table == table.id && $0.hasPendingIndexChanges
            }
            let sources = self.context.catalog.partitions(of: table.id).map(\.id) + owing.map(\.id)
            for index in table.options.globals {
                let meter = self.context.turn.indexLag.entries.first { $0.id == index.id }?.meter
                // An isolated leader does not know its successor's backlog.
                let progress = sources.compactMap { self.context.groups[partition: $0] }
                    .filter { $0.isActiveLeader(self.context.turn.peers, now: now) }
                    .compactMap { $0.indexProgress.first { $0.id == index.id } }
                let lag = IndexLag(
                    table: table.name,
                    index: index.name,
                    histogram: meter?.lags.mergedHistogram(lastSeconds: seconds, now: now)
                        ?? Histogram(),
                    backlogEntries: progress.reduce(0) { $0 + $1.backlogEntries },
                    oldestBatchAge: progress.compactMap(\.oldest).map(now.since).max() ?? 0,
                    partitionsLed: progress.count,
                    partitions: sources.count
                )
                found.append(lag)
            }
        }
        return found
    }

    /// Lists the oldest changes that the local leaders have not delivered yet.
    public func pendingChanges(_ filter: ChangeFilter, limit: Int, now: Instant) throws(StoreError)
        -> UndeliveredChangeList
    { try PendingChangeReader.pendingChanges(filter, limit: limit, now: now, self.context) }

    /// Returns the live or deleted table of this name that has a stream with this label.
    public func table(named name: String, withStream label: String) -> TableRecord? {
        self.context.catalog.liveOrDeletedTables(named: name).first {
            $0.stream(labeled: label) != nil
        }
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
    public var oldestBatchAge: Nanoseconds
    /// The number of table partitions that the backlog covers, out of `partitions`.
    public var partitionsLed: Int
    public var partitions: Int
}
