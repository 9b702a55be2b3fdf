import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Placement
import Primitives
import RaftGroups
import RequestFaults

/// The clients' reads that are to return an earlier state.
struct StaleReads {
    struct Request {
        let effect: RequestEffect
        /// Its table and key restrict the changes that may be undone.
        let filter: RequestFilter
        var isStale = false
    }

    /// A response that waits for the histories of its partitions.
    struct Lookup {
        struct Part {
            let table: String
            let query: HistoryQuery
            var state = PartState.stalled
            var leader: NodeID?
            var changes: [PastChange] = []
        }

        let origin: Origin
        let rewind: any Rewind
        let outcome: OperationOutcome
        let deadline: Instant
        var parts: [Part]
    }

    var requests: [RequestID: Request] = [:]
    /// The reads in progress, of which a statement can have several.
    var rewinds: [Origin: any Rewind] = [:]
    var lookups = SlotTable<Lookup>()

    var isActive: Bool { !self.requests.isEmpty }
}

/// Serves stale reads in three steps:
///
/// 1. The read executes as usual, so it is validated, throttled and charged.
/// 2. The leaders of its partitions return the latest changes of the items that it covered.
/// 3. A ``Rewind`` undoes the latest change that affects the response.
extension StaleReads {
    private func staleClient(of origin: Origin, _ context: NodeContext) -> RequestID? {
        switch origin {
        case .client(let id): self.requests[id] == nil ? nil : id
        case .statement(let id, _):
            context.requests.statements.origin(of: id).flatMap { self.staleClient(of: $0, context) }
        case .peer, .peerStatement: nil
        }
    }

    /// Whether an eventually consistent read of a table or index is to be stale.
    func shouldServeStale(_ origin: Origin, isOfGlobalIndex: Bool = false, _ context: NodeContext) -> Bool {
        guard let id = self.staleClient(of: origin, context) else { return false }
        let effect = self.requests[id]?.effect
        return effect == .staleRead || effect == .staleIndex && isOfGlobalIndex
    }

    /// Prepares to rewind a GetItem; routing reports whatever is wrong with it.
    mutating func prepareRewind(of operation: Operation, _ origin: Origin, _ context: inout NodeContext) {
        guard case .getItem = operation, self.shouldServeStale(origin, context),
            let plan = try? ItemPlan(operation), case .get(false, let projection) = plan.action,
            let table = context.catalog.layout(ofTable: plan.table),
            let key = try? plan.itemKey(table.schema)
        else { return }
        self.rewinds[origin] = ItemRewind(
            plan: plan,
            projection: projection,
            table: table.id,
            key: key
        )
    }

    /// Prepares to rewind a page or a batch, which then reads more than its client asked for.
    mutating func prepareRewind(of coordinator: inout Coordinator, _ context: inout NodeContext) {
        switch coordinator {
        case .scan(var scan)
        where !scan.plan.isConsistent
            && self.shouldServeStale(scan.origin, isOfGlobalIndex: scan.view.isGlobal, context):
            let rewind = PageRewind(widening: &scan)
            self.rewinds[scan.origin] = rewind
            coordinator = .scan(scan)
        case .batchGet(var batch) where self.shouldServeStale(batch.origin, context):
            let rewind = BatchRewind(widening: &batch, context.catalog)
            self.rewinds[batch.origin] = rewind
            coordinator = .batchGet(batch)
        default: break
        }
    }

/// Holds the response of a stale read, and returns the ID of the lookup that will release it.
    mutating func holdForHistory(_ origin: Origin, _ outcome: OperationOutcome, _ context: inout NodeContext) -> UInt64? {
        var response: OperationResponse?
        if case .success(let found, _) = outcome { response = found }
        let isSuccess = if case .relayed(200, _, _) = outcome { true } else { response != nil }
        if let rewind = self.rewinds.removeValue(forKey: origin), isSuccess {
            let lookup = StaleReads.Lookup(
                origin: origin,
                rewind: rewind,
                outcome: outcome,
                deadline: context.turn.now + NodeLimits.historyTimeout,
                parts: rewind.queries(for: response, context.catalog).map {
                    .init(table: $0, query: $1)
                }
            )
            return self.lookups.insert(lookup)
        }
        guard case .client(let id) = origin else { return nil }
        if self.requests.removeValue(forKey: id)?.isStale == true, isSuccess {
            context.outbox.add(.servedStale(id))
        }
        if !self.isActive { self.rewinds = [:] }
        return nil
    }

    /// Sends the queries that are not in flight, and responds once all are done or time is up.
    mutating func advanceLookup(_ id: UInt64, _ context: inout NodeContext) -> (Origin, OperationOutcome)? {
        guard var lookup = self.lookups[id] else { return nil }
        let isLate = lookup.deadline <= context.turn.now
        for number in lookup.parts.indices where lookup.parts[number].state == .stalled && !isLate {
            let query = lookup.parts[number].query
            if let changes = self.history(for: query, &context) {
                (lookup.parts[number].state, lookup.parts[number].changes) = (.done, changes)
            } else if let partition = context.catalog.placement(of: query.partition) {
                guard let node = lookup.parts[number].leader.take() ?? context.forwardingTarget(for: partition)
                else { continue }
                lookup.parts[number].state = .waiting
                let call = context.requests.registerCall(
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
        return (lookup.origin, self.finishLookup(lookup, &context))
    }

    private mutating func finishLookup(_ lookup: StaleReads.Lookup, _ context: inout NodeContext) -> OperationOutcome {
        let client = self.staleClient(of: lookup.origin, context)
        let filter = client.flatMap { self.requests[$0]?.filter } ?? RequestFilter()
        let candidates = lookup.parts.filter { filter.table ?? $0.table == $0.table }
            .flatMap { part in part.changes.map { UndoCandidate(part.table, $0) } }
            .filter { _, change in
                guard let pattern = filter.key else { return true }
                return [change.before, change.after].contains {
                    $0?.item.map(pattern.matches) == true
                }
            }
            .sorted { $0.change.time > $1.change.time }
        let (outcome, isStale) = lookup.rewind.rewound(lookup.outcome, by: candidates)
        if isStale, let client { self.requests[client]?.isStale = true }
        return outcome
    }

    /// Runs a query; returns nil unless this node leads the partition.
    private func history(for query: HistoryQuery, _ context: inout NodeContext) -> [PastChange]? {
        guard let group = context.leaseholder(of: query.partition) else { return nil }
        do throws(StoreError) {
            return try query.run(on: group, context.catalog, context.turn)
        } catch {
            context.turn.failure = error
            return []
        }
    }

    /// Responds to the ``HistoryQuery`` of another node.
    func handleHistoryQuery(_ bytes: [UInt8], _ context: inout NodeContext) -> OperationOutcome {
        guard let query = try? HistoryQuery(decoding: bytes) else {
            return .failure( .internalServer)
        }
        guard let changes = self.history(for: query, &context) else {
            return  .notLeader(hint: context.groups[query.partition]?.leader?.node)
        }
        var writer = ByteWriter()
        writer.list(changes) { $1.encode(into: &$0) }
        return .relayed(status: 200, fields: [], body: writer.bytes)
    }

/// Records a partition's history, and returns whether the lookup can continue at once.
    mutating func handleHistoryResponse(
        _ outcome: ForwardedResponse?,
        _ id: UInt64,
        part: Int,
        from node: NodeID, _ context: inout NodeContext
) -> Bool {
        var (state, leader, changes) = (PartState.done, NodeID?.none, [PastChange]())
        switch outcome {
        case .http(_, _, let body):
            var reader = ByteReader(body)
            changes = (try? reader.list(PastChange.init(from:))) ?? []
        case .notLeader(let hint):
            state = .stalled
            if let hint, hint != node, context.turn.peers.isReachable(hint, now: context.turn.now) {
                leader = hint
            }
        case nil: state = .stalled
        case .success, .failure: break
        }
        self.lookups.update(id) {
            ($0.parts[part].state, $0.parts[part].leader, $0.parts[part].changes) = (
                state, leader, changes
            )
        }
        return state == .done || leader != nil
    }
}
