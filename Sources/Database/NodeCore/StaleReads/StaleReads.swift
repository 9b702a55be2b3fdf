import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Placement
import Primitives
import RaftGroups
import RequestFaults

/// The clients' reads that are to return an earlier state.
struct StaleReadTracker {
    struct Request {
        let effect: RequestFaultEffect
        /// Its table and key restrict the changes that may be undone.
        let filter: RequestFilter
        var isStale = false
    }

    /// A response that waits for the histories of its partitions.
    struct HistoryLookup {
        struct PartitionQuery {
            let table: String
            let query: ItemHistoryQuery
            var state = SubrequestState.stalled
            var leader: NodeID?
            var changes: [ItemHistoryChange] = []
        }

        let origin: OperationOrigin
        let rewind: any StaleResponseBuilder
        let outcome: OperationOutcome
        let deadline: Instant
        var parts: [PartitionQuery]
    }

    var requests: [RequestID: Request] = [:]
    /// The reads in progress, of which a statement can have several.
    var rewinds: [OperationOrigin: any StaleResponseBuilder] = [:]
    var lookups = SlotMap<HistoryLookup>()

    var isActive: Bool { !self.requests.isEmpty }
}

/// Serves stale reads in three steps:
///
/// 1. The read executes as usual, so it is validated, throttled and charged.
/// 2. The leaders of its partitions return the latest changes of the items that it covered.
/// 3. A ``StaleResponseBuilder`` undoes the latest change that affects the response.
extension StaleReadTracker {
    private func staleReadRequestID(of origin: OperationOrigin, _ context: NodeContext)
        -> RequestID?
    {
        switch origin {
        case .client(let id): self.requests[id] == nil ? nil : id
        case .statement(let id, _):
            context.requests.statements.requestOrigin(of: id).flatMap {
                self.staleReadRequestID(of: $0, context)
            }
        case .peer, .peerStatement: nil
        }
    }

    /// Whether an eventually consistent read of a table or index is to be stale.
    func shouldServeStale(
        _ origin: OperationOrigin,
        isOfGlobalIndex: Bool = false,
        _ context: NodeContext
    ) -> Bool {
        guard let id = self.staleReadRequestID(of: origin, context) else { return false }
        let effect = self.requests[id]?.effect
        return effect == .staleRead || effect == .staleIndex && isOfGlobalIndex
    }

    /// Prepares to rewind a GetItem; routing reports whatever is wrong with it.
    mutating func prepareStaleRead(
        of operation: Operation,
        _ origin: OperationOrigin,
        _ context: inout NodeContext
    ) {
        guard case .getItem = operation, self.shouldServeStale(origin, context),
            let plan = try? ItemOperationPlan(operation),
            case .get(false, let projection) = plan.action,
            let table = context.catalog.servingTableLayout(named: plan.table),
            let key = try? plan.validatedKey(for: table.schema)
        else { return }
        self.rewinds[origin] = StaleGetItemBuilder(
            plan: plan,
            projection: projection,
            table: table.id,
            key: key
        )
    }

    /// Prepares to rewind a page or a batch, which then reads more than its client asked for.
    mutating func prepareStaleRead(
        of coordinator: inout RequestCoordinator,
        _ context: inout NodeContext
    ) {
        switch coordinator {
        case .scan(var scan)
        where !scan.plan.isConsistent
            && self.shouldServeStale(scan.origin, isOfGlobalIndex: scan.target.isGlobal, context):
            let rewind = StalePageBuilder(widening: &scan)
            self.rewinds[scan.origin] = rewind
            coordinator = .scan(scan)
        case .batchGet(var batch) where self.shouldServeStale(batch.origin, context):
            let rewind = StaleBatchGetBuilder(widening: &batch, context.catalog)
            self.rewinds[batch.origin] = rewind
            coordinator = .batchGet(batch)
        default: break
        }
    }

    /// Holds the response of a stale read, and returns the ID of the lookup that will release it.
    mutating func startHistoryLookup(
        _ origin: OperationOrigin,
        _ outcome: OperationOutcome,
        _ context: inout NodeContext
    ) -> UInt64? {
        var response: OperationResponse?
        if case .success(let found, _) = outcome { response = found }
        let isSuccess = if case .relayed(200, _, _) = outcome { true } else { response != nil }
        if let rewind = self.rewinds.removeValue(forKey: origin), isSuccess {
            let lookup = StaleReadTracker.HistoryLookup(
                origin: origin,
                rewind: rewind,
                outcome: outcome,
                deadline: context.turn.now + NodeLimits.historyTimeout,
                parts: rewind.makeHistoryQueries(for: response, context.catalog).map {
                    .init(table: $0, query: $1)
                }
            )
            return self.lookups.insert(lookup)
        }
        guard case .client(let id) = origin else { return nil }
        if self.requests.removeValue(forKey: id)?.isStale == true, isSuccess {
            context.outbox.addEffect(.servedStale(id))
        }
        if !self.isActive { self.rewinds = [:] }
        return nil
    }

    /// Sends the queries that are not in flight, and responds once all are done or time is up.
    mutating func advanceHistoryLookup(_ id: UInt64, _ context: inout NodeContext) -> (
        OperationOrigin, OperationOutcome
    )? {
        guard var lookup = self.lookups[id] else { return nil }
        let isLate = lookup.deadline <= context.turn.now
        for number in lookup.parts.indices where lookup.parts[number].state == .stalled && !isLate {
            let query = lookup.parts[number].query
            if let changes = self.readItemHistory(for: query, &context) {
                (lookup.parts[number].state, lookup.parts[number].changes) = (.done, changes)
            } else if let partition = context.catalog.placement(of: query.partition) {
                guard
                    let node = lookup.parts[number].leader.take()
                        ?? context.forwardingTarget(for: partition)
                else { continue }
                lookup.parts[number].state = .waiting
                let call = context.requests.registerPeerCall(
                    node,
                    .history(id, part: number),
                    until: lookup.deadline
                )
                context.outbox.send(.statementRequest(call: call, request: query.encoded), to: node)
            } else {
                lookup.parts[number].state = .done
            }
        }
        guard isLate || lookup.parts.allSatisfy({ $0.state == .done }) else {
            self.lookups.update(id) { $0 = lookup }
            return nil
        }
        self.lookups.remove(id)
        return (lookup.origin, self.finishHistoryLookup(lookup, &context))
    }

    private mutating func finishHistoryLookup(
        _ lookup: StaleReadTracker.HistoryLookup,
        _ context: inout NodeContext
    ) -> OperationOutcome {
        let client = self.staleReadRequestID(of: lookup.origin, context)
        let filter = client.flatMap { self.requests[$0]?.filter } ?? RequestFilter()
        let parts = lookup.parts.filter { filter.table ?? $0.table == $0.table }
        let all: [UndoCandidate] = parts.flatMap { part in
            part.changes.map { UndoCandidate(part.table, $0) }
        }
        let matching = all.filter { _, change in
            guard let pattern = filter.key else { return true }
            return [change.before, change.after].contains {
                $0?.item.map(pattern.matches) == true
            }
        }
        let candidates = matching.sorted { $0.change.time > $1.change.time }
        let (outcome, isStale) = lookup.rewind.makeStaleResponse(
            from: lookup.outcome,
            undoing: candidates
        )
        if isStale, let client { self.requests[client]?.isStale = true }
        return outcome
    }

    /// Runs a query; returns nil unless this node leads the partition.
    private func readItemHistory(for query: ItemHistoryQuery, _ context: inout NodeContext)
        -> [ItemHistoryChange]?
    {
        guard let group = context.leaseholder(of: query.partition) else { return nil }
        do throws(StoreError) {
            return try query.findChanges(on: group, context.catalog, context.turn)
        } catch {
            context.turn.failure = error
            return []
        }
    }

    /// Responds to the ``ItemHistoryQuery`` of another node.
    func handleHistoryQuery(_ bytes: [UInt8], _ context: inout NodeContext) -> OperationOutcome {
        guard let query = try? ItemHistoryQuery(decoding: bytes) else {
            return .failure(.internalServer)
        }
        guard let changes = self.readItemHistory(for: query, &context) else {
            return .notLeader(hint: context.groups[query.partition]?.leader?.node)
        }
        var writer = ByteWriter()
        writer.writeList(changes) { $1.encode(into: &$0) }
        return .relayed(status: 200, fields: [], body: writer.bytes)
    }

    /// Records a partition's history, and returns whether the lookup can continue at once.
    mutating func handleHistoryResponse(
        _ outcome: ForwardedResponse?,
        _ id: UInt64,
        part: Int,
        from node: NodeID,
        _ context: inout NodeContext
    ) -> Bool {
        var (state, leader, changes) = (SubrequestState.done, NodeID?.none, [ItemHistoryChange]())
        switch outcome {
        case .http(_, _, let body):
            var reader = ByteReader(body)
            changes = (try? reader.readList(ItemHistoryChange.init(from:))) ?? []
        case .notLeader(let hint):
            state = .stalled
            if let hint, hint != node, context.turn.peers.isReachable(hint, now: context.turn.now) {
                leader = hint
            }
        case nil: state = .stalled
        case .success, .failure: break
        }
        self.lookups.update(id) {
            precondition($0.parts[part].state == .waiting, "only a query in flight has a response")
            ($0.parts[part].state, $0.parts[part].leader, $0.parts[part].changes) = (
                state, leader, changes
            )
        }
        return state == .done || leader != nil
    }
}
