import Catalog
import DynamoAPI
import GlobalReplication
import Placement
import Primitives
import RaftGroups

/// The states of changing global tables that the catalog leader has exchanged with other regions.
struct EagerTableSync {
    struct Notice {
        let table: String
        let sender: NodeID
        let notice: GlobalTableSyncRequest
        /// The catalog's version when the notice was last handled.
        var handledAt: UInt64
    }

    fileprivate static let noticesMax = 64

    /// The latest state of each table from each sender.
    fileprivate var notices: [Notice] = []
    /// The version of each table that was last sent to the other regions.
    fileprivate var sent: [TableID: UInt64] = [:]

    var isEmpty: Bool { self.notices.isEmpty && self.sent.isEmpty }
}

/// Immediate mode: replicas are added and removed at the pace of their messages.
///
/// Normally a region repeats its state in every periodic round until the other confirms it. Here it
/// sends each version once, and the receiver handles that state again whenever its own catalog has
/// changed, which has the effect of a repetition. The periodic rounds still repair any loss.
extension Node {
    mutating func cacheNotice(_ notice: GlobalTableSyncRequest, of table: String, from sender: NodeID) {
        self.timers.beginEagerPeriod(now: self.turn.now)
        self.exchanged.notices.removeAll { $0.table == table && $0.sender == sender }
        guard self.exchanged.notices.count < EagerTableSync.noticesMax else { return }
        self.exchanged.notices.append(
            .init(table: table, sender: sender, notice: notice, handledAt: self.catalog.version)
        )
    }

    /// Continues the backfills of new replicas without waiting for a tick.
    mutating func backfillEagerly() {
        self.retryHeldBatches()
        for position in self.catalog.unsettled where self.catalog.tables[position].global != nil {
            for partition in self.catalog.partitions(of: self.catalog.tables[position].id) {
                guard let group = self.groups[partition: partition.id], group.canContinueBackfill
                else { continue }
                self.turn.schedule.markDirty(group)
            }
        }
    }

    /// Runs the catalog leader's round over the global tables.
    mutating func reconcileReplicasEagerly() {
        for index in self.exchanged.notices.indices
        where self.exchanged.notices[index].handledAt != self.catalog.version {
            self.exchanged.notices[index].handledAt = self.catalog.version
            self.receive(self.exchanged.notices[index].notice, isRepeated: true)
        }
        // A round over a table with a proposal in flight would propose a stale change.
        guard self.groups[.catalog]?.waiterCount == 0 else { return }
        self.reconciler.unskewedTime = self.turn.clocks.unskewed
        let sent = self.exchanged.sent
        let steps = self.reconciler.reconcile(self.catalog, onlyGlobalTables: true).filter { step in
            guard case .sendRecord(_, let table) = step else { return true }
            self.exchanged.sent[table.id] = table.version
            return sent[table.id] != table.version
        }
        self.execute(steps)
    }
}
