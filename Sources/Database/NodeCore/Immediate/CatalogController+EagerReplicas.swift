import Catalog
import DynamoAPI
import GlobalReplication
import Placement
import Primitives
import RaftGroups

/// The states of changing global tables that the catalog leader has eagerSync with other regions.
struct GlobalTableSyncCache {
    struct CachedRequest {
        let table: String
        let sender: NodeID
        let request: GlobalTableSyncRequest
        /// The catalog's version when the notice was last handled.
        var handledAt: UInt64
    }

    fileprivate static let noticesMax = 64

    /// The latest state of each table from each sender.
    fileprivate var notices: [CachedRequest] = []
    /// The version of each table that was last sent to the other regions.
    fileprivate var sent: [TableID: UInt64] = [:]

    var isEmpty: Bool { self.notices.isEmpty && self.sent.isEmpty }
}

/// Immediate mode: replicas are added and removed at the pace of their messages.
///
/// Normally a region repeats its state in every periodic round until the other confirms it. Here it
/// sends each version once, and the receiver handles that state again whenever its own catalog has
/// changed, which has the effect of a repetition. The periodic rounds still repair any loss.
extension CatalogController {
    mutating func cacheSyncRequest(
        _ notice: GlobalTableSyncRequest,
        of table: String,
        from sender: NodeID,
        _ context: inout NodeContext
    ) {
        context.timers.beginEagerReconcile(now: context.turn.now)
        self.eagerSync.notices.removeAll { $0.table == table && $0.sender == sender }
        guard self.eagerSync.notices.count < GlobalTableSyncCache.noticesMax else { return }
        self.eagerSync.notices.append(
            .init(table: table, sender: sender, request: notice, handledAt: context.catalog.version)
        )
    }

    /// Takes the next steps of the tables that clients wait for, without waiting for a round.
    mutating func reconcileTablesWithWaiters(_ context: inout NodeContext) {
        guard context.leadsCatalog(now: context.turn.now),
            context.groups[.catalog]?.waiterCount == 0
        else {
            return
        }
        for wait in self.tableWaits {
            guard case .committed = wait.stage, let table = context.catalog.table(wait.table),
                table.global == nil
            else { continue }
            self.executeReconcileActions(
                self.reconciler.nextReconcileActions(for: table, in: context.catalog),
                &context
            )
        }
        self.reconcileGlobalTablesNow(&context)
    }

    /// Runs the catalog leader's round over the global tables.
    private mutating func reconcileGlobalTablesNow(_ context: inout NodeContext) {
        for index in self.eagerSync.notices.indices
        where self.eagerSync.notices[index].handledAt != context.catalog.version {
            self.eagerSync.notices[index].handledAt = context.catalog.version
            self.handleSyncRequest(
                self.eagerSync.notices[index].request,
                isRepeated: true,
                &context
            )
        }
        // A round over a table with a proposal in flight would propose a stale change.
        guard context.groups[.catalog]?.waiterCount == 0 else { return }
        let sent = self.eagerSync.sent
        let steps = self.reconciler.reconcile(context.catalog, onlyGlobalTables: true).filter {
            step in
            guard case .sendRecord(_, let table) = step else { return true }
            self.eagerSync.sent[table.id] = table.version
            return sent[table.id] != table.version
        }
        self.executeReconcileActions(steps, &context)
    }
}
