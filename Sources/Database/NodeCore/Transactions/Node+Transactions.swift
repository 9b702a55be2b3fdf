import Catalog
import DataModel
import DynamoAPI
import Expressions
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// Starts TransactWriteItems and TransactGetItems, and runs transaction recovery.
extension Node {
    mutating func beginTransactWrite(
        _ request: TransactWriteItemsRequest,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) {
        do throws(ServiceError) {
            if self.features.hasStrongTables {
                try self.catalog.rejectStrongTables(request.actions.map(\.table))
            }
            var actions: [ActionPlan] = []
            for action in request.actions { actions.append(try ActionPlan(action)) }
            guard let plan = try TransactionPlan(actions, self.catalog)
            else { return self.confirmMissing(operation, origin, retryUntil) }
            // A draining partition accepts no intents, so those on other partitions would be rolled
            // back.
            if plan.parts.count > 1,
                plan.parts.contains(where: { self.catalog.lineage.isDraining($0.partition) })
            {
                return self.park(operation, origin, retryUntil)
            }
            let token = request.token.map {
                TokenUse(token: $0, fingerprint: request.fingerprint)
            }
            let tokenPartition = token.flatMap {
                self.catalog.map.partition(of: plan.parts[0].table, for: $0.placementHash)?.id
            }
            let coordinator = TransactWriteCoordinator(
                request,
                actions,
                plan,
                origin,
                token: token,
                tokenPartition: tokenPartition,
                time: self.turn.clocks.nextTimestamp().time,
                chance: self.turn.random.next(),
                now: self.turn.now,
                deadline: retryUntil
            )
            self.startCoordinator(.transactWrite(coordinator))
        } catch {
            self.countTransaction(.failure(error), of: request.actions.map(\.table), isWrite: true)
            self.fail(origin, error)
        }
    }

    mutating func beginTransactGet(
        _ request: TransactGetItemsRequest,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) {
        do throws(ServiceError) {
            if self.features.hasStrongTables {
                try self.catalog.rejectStrongTables(request.gets.map(\.table))
            }
            var projections: [ProjectionExpression?] = []
            for get in request.gets {
                // Names are ignored if no expression could use them.
                guard let text = get.projection else {
                    projections.append(nil)
                    continue
                }
                projections.append(try ProjectionExpression(text, get.bindings))
            }
            guard let plan = try TransactionPlan(request.gets, self.catalog)
            else { return self.confirmMissing(operation, origin, retryUntil) }
            let coordinator = TransactGetCoordinator(
                request,
                projections,
                plan,
                origin,
                deadline: retryUntil
            )
            self.startCoordinator(.transactGet(coordinator))
        } catch {
            self.countTransaction(.failure(error), of: request.gets.map(\.table), isWrite: false)
            self.fail(origin, error)
        }
    }

    /// Counts a transaction's outcome for each of its tables.
    mutating func countTransaction(_ response: OperationOutcome, of tables: [String], isWrite: Bool) {
        self.requests.transactions.count(response, of: tables, isWrite: isWrite, self.catalog)
    }

    /// Records a finished transaction's token as used, or releases it if nothing was written.
    ///
    /// The client does not wait for this, because the home partition detects retries of the same
    /// request.
    mutating func notifyTokenPartition(of coordinator: TransactWriteCoordinator) {
        guard let work = coordinator.finalTokenWork, let token = coordinator.token,
            let table = coordinator.tokenPartition.flatMap({ self.catalog.map.table(of: $0) }),
            let partition = self.catalog.map.partition(of: table, for: token.placementHash)
        else { return }
        if let group = self.writableReplica(of: partition.id) {
            _ = self.perform(work, group)
        } else if let node = self.forwardingTarget(for: partition) {
            self.outbox.send(.work(call: 0, partition.id, .transaction(work)), to: node)
        }
    }

    /// Proposes the tokens that were marked as used since the last tick.
    mutating func recordTokens() {
        for partition in self.requests.unrecordedTokens.sorted() {
            let isDone = self.groups[partition: partition]?.recordTokens(&self.turn) ?? true
            if isDone { self.requests.unrecordedTokens.remove(partition) }
        }
    }

    // MARK: Recovery

    /// The maximum number of concurrent recovery tasks per node.
    private static let recoveriesMax = 512

    /// Starts recovering old write intents and deleting old transaction records.
    mutating func recoverTransactions() {
        let deadline = self.turn.now + NodeLimits.forwardTimeout
        var inFlight = self.requests.recoveryTasks
        // Rotate the starting partition, so that slow recoveries do not starve the others.
        let slots = self.groups.partitions
        let round = Int(self.turn.now.nanoseconds / NodeTiming.reconcileMembers)
        let first = round % max(1, slots.count)
        for case let group? in slots[first...] + slots[..<first] {
            let abandoned = group.abandonedTransactions(now: self.turn.now)
            for home in Set(abandoned.map(\.home)).sorted()
            where inFlight.count < Self.recoveriesMax {
                let own = abandoned.filter { $0.home == home }
                let recovery = TransactionRecovery(
                    recovering: own.prefix(TransactionRecovery.transactionsMax).map(\.id),
                    from: home,
                    in: group.id,
                    deadline: deadline,
                    self.settings.bug
                )
                guard !inFlight.contains(recovery.task) else { continue }
                inFlight.append(recovery.task)
                self.startCoordinator(.recovery(recovery))
            }
            let committed = group.sweepTransactionRecords(&self.turn)
            guard !committed.isEmpty else { continue }
            self.startCoordinator(
                .recovery(.init(forgetting: committed, at: group.id, deadline: deadline))
            )
        }
    }
}

extension InFlightRequests {
    /// The recovery and cleanup tasks in flight.
    fileprivate var recoveryTasks: [TransactionRecovery.RecoveryTask] {
        var tasks: [TransactionRecovery.RecoveryTask] = []
        for id in self.coordinators.ids(where: { if case .recovery = $0 { true } else { false } }) {
            if case .recovery(let recovery) = self.coordinators[id] { tasks.append(recovery.task) }
        }
        return tasks
    }
}

extension TransactWriteItemsRequest {
    /// A hash of all parameters, which distinguishes requests that use the same token.
    var fingerprint: UInt64 {
        var writer = ByteWriter(reserving: 1_024)
        for action in self.actions { action.encode(into: &writer) }
        writer.u8(self.returnConsumedCapacity.rawValue)
        writer.bool(self.returnsCollectionSizes)
        return XXHash64.hash(writer.bytes)
    }
}

extension Catalog {
    fileprivate func rejectStrongTables(_ names: [String]) throws(ServiceError) {
        guard names.contains(where: { self.table(named: $0)?.isStrong == true }) else { return }
        throw .unsupportedWithMRSC("Transactions are not supported")
    }
}
