import Catalog
import DataModel
import DynamoAPI
import Expressions
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// TransactWriteItems and TransactGetItems: where they begin, and what time brings.
extension Node {
    mutating func beginTransactWrite(
        _ request: TransactWriteItemsRequest,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) {
        do throws(ServiceError) {
            if self.features.hasStrongTables {
                try self.catalog.refuseStrong(request.actions.map(\.table))
            }
            var actions: [ActionPlan] = []
            for action in request.actions { actions.append(try ActionPlan(action)) }
            guard let plan = try TransactionPlan(actions, self.catalog)
            else { return self.confirmMissing(operation, origin, retryUntil) }
            // It would only mark keys elsewhere, and lift the marks again.
            if plan.parts.count > 1,
                plan.parts.contains(where: { self.catalog.lineage.isDraining($0.partition) })
            {
                return self.park(operation, origin, retryUntil)
            }
            let token = request.token.map {
                TokenUse(token: $0, fingerprint: request.fingerprint)
            }
            let tokenPartition = token.flatMap {
                self.catalog.map.partition(of: plan.parts[0].table, for: $0.place)?.id
            }
            let coordinator = TransactWriteCoordinator(
                request,
                actions,
                plan,
                origin,
                token: token,
                tokenPartition: tokenPartition,
                time: self.turn.clocks.issue().time,
                chance: self.turn.random.next(),
                now: self.turn.now,
                deadline: retryUntil
            )
            self.coordinate(.transactWrite(coordinator))
        } catch {
            self.count(.failure(error), of: request.actions.map(\.table), isWrite: true)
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
                try self.catalog.refuseStrong(request.gets.map(\.table))
            }
            var projections: [ProjectionExpression?] = []
            for get in request.gets {
                // Without an expression that could use them, names are passed over.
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
            self.coordinate(.transactGet(coordinator))
        } catch {
            self.count(.failure(error), of: request.gets.map(\.table), isWrite: false)
            self.fail(origin, error)
        }
    }

    /// Counts what a client is told of a transaction.
    mutating func count(_ answer: Answer, of tables: [String], isWrite: Bool) {
        self.requests.transactions.count(answer, of: tables, isWrite: isWrite, self.catalog)
    }

    /// A transaction has its answer: other requests with its token are to find that out, or to have
    /// the token if nothing happened.
    ///
    /// Nobody waits for this, since whoever repeats the request is told by its home partition.
    mutating func tellTokenPartition(of coordinator: TransactWriteCoordinator) {
        guard let work = coordinator.lastWord, let token = coordinator.token,
            let table = coordinator.tokenPartition.flatMap({ self.catalog.map.table(of: $0) }),
            let partition = self.catalog.map.partition(of: table, for: token.place)
        else { return }
        if let group = self.writable(partition.id) {
            _ = self.perform(work, group)
        } else if let node = self.workNode(for: partition) {
            self.outbox.send(.work(call: 0, partition.id, .transaction(work)), to: node)
        }
    }

    /// With every tick, what was told of tokens since the last one.
    mutating func recordTokens() {
        for partition in self.requests.tokensNoted.sorted() {
            let isDone = self.groups[partition: partition]?.recordTokens(&self.turn) ?? true
            if isDone { self.requests.tokensNoted.remove(partition) }
        }
    }

    // MARK: Upkeep

    /// Errands of a node at once.
    private static let upkeepMax = 512

    /// Leaders look into marks that grow old, and forget what is long over.
    mutating func tendTransactions() {
        let deadline = self.turn.now + NodeLimits.forwardPatience
        var underWay = self.requests.upkeep
        // Not always the same ones first: some may have to be looked into for long.
        let slots = self.groups.partitions
        let round = Int(self.turn.now.nanoseconds / NodeTiming.reconcileMembers)
        let first = round % max(1, slots.count)
        for case let group? in slots[first...] + slots[..<first] {
            let abandoned = group.abandonedTransactions(now: self.turn.now)
            for home in Set(abandoned.map(\.home)).sorted()
            where underWay.count < Self.upkeepMax {
                let own = abandoned.filter { $0.home == home }
                let upkeep = TransactionUpkeep(
                    recovering: own.prefix(TransactionUpkeep.transactionsMax).map(\.id),
                    from: home,
                    in: group.id,
                    deadline: deadline,
                    self.settings.bug
                )
                guard !underWay.contains(upkeep.errand) else { continue }
                underWay.append(upkeep.errand)
                self.coordinate(.upkeep(upkeep))
            }
            let committed = group.forgetTransactions(&self.turn)
            guard !committed.isEmpty else { continue }
            self.coordinate(
                .upkeep(.init(forgetting: committed, at: group.id, deadline: deadline))
            )
        }
    }
}

extension Requests {
    /// What is being done about transactions that nobody coordinates.
    fileprivate var upkeep: [TransactionUpkeep.Errand] {
        var errands: [TransactionUpkeep.Errand] = []
        for id in self.coordinators.ids(where: { if case .upkeep = $0 { true } else { false } }) {
            if case .upkeep(let upkeep) = self.coordinators[id] { errands.append(upkeep.errand) }
        }
        return errands
    }
}

extension TransactWriteItemsRequest {
    /// Tells the request from others with its token: all parameters count.
    var fingerprint: UInt64 {
        var writer = ByteWriter(reserving: 1_024)
        for action in self.actions { action.encode(into: &writer) }
        writer.u8(self.returnConsumedCapacity.rawValue)
        writer.bool(self.returnsCollectionSizes)
        return XXHash64.hash(writer.bytes)
    }
}

extension Catalog {
    fileprivate func refuseStrong(_ names: [String]) throws(ServiceError) {
        guard names.contains(where: { self.table(named: $0)?.isStrong == true }) else { return }
        throw .notStrong("Transactions are not supported")
    }
}
