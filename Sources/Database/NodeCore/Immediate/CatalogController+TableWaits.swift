import Catalog
import DynamoAPI
import Primitives
import RaftGroups

/// A control plane request that waits at the catalog's leader for a table to become stable.
struct WaitingTableRequest {
    enum Stage {
        /// An earlier change is in progress. The client gets this error if it does not end in time.
        case queued(ServiceError)
        /// The change is committed and in progress. This is the table as it was then.
        case committed(TableDescription)
        /// Other nodes are counting the table's items, before the request is evaluated.
        case counting(poll: UInt64)
        /// An MRSC conversion is committed, and the partitions have yet to confirm it.
        case converting(poll: UInt64)
    }

    var request: CatalogRequest
    var table: TableID
    var stage: Stage
    var deadline: Instant
}

/// Immediate mode: the catalog's leader responds to a change of a table when it is complete.
///
/// A change that cannot complete in time, such as a new replica behind a network partition, gets
/// DynamoDB's normal response with a transient status, and continues in the background.
extension CatalogController {
    /// Responds to a committed change of `table`, or starts to wait for its completion.
    mutating func respondToTableChange(
        of request: CatalogRequest,
        changing table: TableRecord,
        _ context: inout NodeContext
    ) -> RequestRoutingAction {
        let description = self.description(of: table, context)
        guard context.settings.isImmediate || request.awaitsRemoval,
            !self.isOperationComplete(request.operation, on: table, context)
        else {
            return .succeed(request.response ?? .tableChanged(description))
        }
        self.tableWaits.append(
            WaitingTableRequest(
                request: request,
                table: table.id,
                stage: .committed(description),
                deadline: context.turn.now
                    + (context.settings.isImmediate
                        ? NodeLimits.tableChangeTimeout : Self.removalTimeout)
            )
        )
        return .wait
    }

    /// Queues an UpdateTable or DeleteTable that failed because an earlier change is in progress.
    ///
    /// A change that is complete in one region can still be in progress in another.
    ///
    /// - Returns: false if the caller is to return the error now.
    mutating func enqueueIfTableBusy(
        _ operation: TableOperation,
        _ origin: OperationOrigin,
        after error: ServiceError,
        until deadline: Instant,
        _ context: inout NodeContext
    ) -> Bool {
        guard context.settings.isImmediate, error.kind == .resourceInUse else { return false }
        let name: String
        switch operation {
        case .update(let update): name = update.table
        case .delete(let table): name = table
        default: return false
        }
        guard let table = context.catalog.table(named: name), !self.isTableStable(table) else {
            return false
        }
        let request = CatalogRequest(operation, origin, retryUntil: deadline, table: name)
        self.tableWaits.append(
            WaitingTableRequest(
                request: request,
                table: table.id,
                stage: .queued(error),
                deadline: deadline
            )
        )
        return true
    }

    /// Returns the next step of a held request, or nil while it must keep waiting.
    mutating func nextAction(forWaiting wait: WaitingTableRequest, _ context: inout NodeContext)
        -> RequestRoutingAction?
    {
        let (request, table) = (wait.request, context.catalog.table(wait.table))
        let isOverdue = wait.deadline <= context.turn.now
        switch wait.stage {
        case .counting(let poll): return self.finishCounting(wait, poll: poll, &context)
        case .converting(let poll):
            let action = self.confirmConversion(wait, poll: poll, &context)
            if action != nil { self.polls.remove(poll) }
            return action
        case .queued(let error) where isOverdue: return .fail(error)
        case .queued:
            if let table, !self.isTableStable(table) { return nil }
            return .reroute(.table(request.operation))
        case .committed(var description):
            if let table {
                if request.awaitsRemoval, context.leadsCatalog(now: context.turn.now),
                    context.groups[.catalog]?.waiterCount == 0
                {
                    let steps = self.reconciler.nextReconcileActions(
                        for: table,
                        in: context.catalog
                    )
                    self.executeReconcileActions(steps, &context)
                }
                guard isOverdue || self.isOperationComplete(request.operation, on: table, context)
                else {
                    return nil
                }
                description = self.description(of: table, context)
            } else {
                description.status = .deleting
            }
            return .succeed(request.response ?? .tableChanged(description))
        }
    }

    private func isTableStable(_ table: TableRecord) -> Bool {
        guard !table.isInTransition, table.global?.hasDisassociation != true else { return false }
        guard let replicas = table.global?.replicas else { return true }
        // A strongly consistent table with one replica left is about to become a regional table.
        return replicas.allSatisfy { $0.status == .active } && (table.isGlobal || !table.isStrong)
    }

    private func isOperationComplete(
        _ operation: TableOperation,
        on table: TableRecord,
        _ context: NodeContext
    ) -> Bool {
        switch operation {
        case .create: return self.isTableStable(table)
        case .delete: return false
        case .update(let update) where update.disassociation != nil:
            return self.isTableStable(table)
        case .update(let update) where update.replicas.isEmpty: return !table.isInTransition
        case .update:
            // Only the catalog's leader learns which version of the table the other regions have.
            let awaitsRegions =
                context.catalogLeader == context.settings.id
                && !self.reconciler.isConfirmedByAllRegions(table)
            return self.isTableStable(table) && !awaitsRegions
        case .option(.updateTimeToLive):
            let status = table.options.timeToLive?.status
            return status != .enabling && status != .disabling
        case .option, .describe, .list, .listStreams, .trigger, .archive: return true
        }
    }
}
