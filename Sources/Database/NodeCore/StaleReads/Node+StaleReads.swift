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
extension Node {
    private func staleClient(of origin: Origin) -> RequestID? {
        switch origin {
        case .client(let id): self.staleReads.requests[id] == nil ? nil : id
        case .statement(let id, _):
            self.requests.statements.origin(of: id).flatMap { self.staleClient(of: $0) }
        case .peer, .peerStatement: nil
        }
    }

    /// Whether an eventually consistent read of a table or index is to be stale.
    func shouldServeStale(_ origin: Origin, isOfGlobalIndex: Bool = false) -> Bool {
        guard let id = self.staleClient(of: origin) else { return false }
        let effect = self.staleReads.requests[id]?.effect
        return effect == .staleRead || effect == .staleIndex && isOfGlobalIndex
    }

    /// Prepares to rewind a GetItem; routing reports whatever is wrong with it.
    mutating func prepareRewind(of operation: Operation, _ origin: Origin) {
        guard case .getItem = operation, self.shouldServeStale(origin),
            let plan = try? ItemPlan(operation), case .get(false, let projection) = plan.action,
            let table = self.catalog.layout(ofTable: plan.table),
            let key = try? plan.itemKey(table.schema)
        else { return }
        self.staleReads.rewinds[origin] = ItemRewind(
            plan: plan,
            projection: projection,
            table: table.id,
            key: key
        )
    }

    /// Prepares to rewind a page or a batch, which then reads more than its client asked for.
    mutating func prepareRewind(of coordinator: inout Coordinator) {
        switch coordinator {
        case .scan(var scan)
        where !scan.plan.isConsistent
            && self.shouldServeStale(scan.origin, isOfGlobalIndex: scan.view.isGlobal):
            let rewind = PageRewind(widening: &scan)
            self.staleReads.rewinds[scan.origin] = rewind
            coordinator = .scan(scan)
        case .batchGet(var batch) where self.shouldServeStale(batch.origin):
            let rewind = BatchRewind(widening: &batch, self.catalog)
            self.staleReads.rewinds[batch.origin] = rewind
            coordinator = .batchGet(batch)
        default: break
        }
    }

    /// Holds a response that must be rewound, or returns false if it can be sent now.
    mutating func holdForHistory(_ origin: Origin, _ outcome: OperationOutcome) -> Bool {
        var response: OperationResponse?
        if case .success(let found, _) = outcome { response = found }
        let isSuccess = if case .relayed(200, _, _) = outcome { true } else { response != nil }
        if let rewind = self.staleReads.rewinds.removeValue(forKey: origin), isSuccess {
            let lookup = StaleReads.Lookup(
                origin: origin,
                rewind: rewind,
                outcome: outcome,
                deadline: self.turn.now + NodeLimits.historyTimeout,
                parts: rewind.queries(for: response, self.catalog).map {
                    .init(table: $0, query: $1)
                }
            )
            self.advanceLookup(self.staleReads.lookups.insert(lookup))
            return true
        }
        guard case .client(let id) = origin else { return false }
        if self.staleReads.requests.removeValue(forKey: id)?.isStale == true, isSuccess {
            self.outbox.add(.servedStale(id))
        }
        if !self.staleReads.isActive { self.staleReads.rewinds = [:] }
        return false
    }

    // MARK: Histories

    mutating func retryLookups() {
        for id in self.staleReads.lookups.ids(where: { _ in true }) { self.advanceLookup(id) }
    }

    /// Sends the queries that are not in flight, and responds once all are done or time is up.
    private mutating func advanceLookup(_ id: UInt64) {
        guard var lookup = self.staleReads.lookups[id] else { return }
        let isLate = lookup.deadline <= self.turn.now
        for number in lookup.parts.indices where lookup.parts[number].state == .stalled && !isLate {
            let query = lookup.parts[number].query
            if let changes = self.history(for: query) {
                (lookup.parts[number].state, lookup.parts[number].changes) = (.done, changes)
            } else if let partition = self.catalog.placement(of: query.partition) {
                guard let node = lookup.parts[number].leader.take() ?? self.forwardingTarget(for: partition)
                else { continue }
                lookup.parts[number].state = .waiting
                let call = self.requests.registerCall(
                    node,
                    .history(id, part: number),
                    until: lookup.deadline
                )
                self.outbox.send(.statementRequest(call: call, request: query.encoded), to: node)
            } else {
                lookup.parts[number].state = .done
            }
        }
        guard isLate || lookup.parts.allSatisfy({ $0.state == .done }) else {
            return self.staleReads.lookups.update(id) { $0 = lookup }
        }
        self.staleReads.lookups.remove(id)
        self.finishLookup(lookup)
    }

    private mutating func finishLookup(_ lookup: StaleReads.Lookup) {
        let client = self.staleClient(of: lookup.origin)
        let filter = client.flatMap { self.staleReads.requests[$0]?.filter } ?? RequestFilter()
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
        if isStale, let client { self.staleReads.requests[client]?.isStale = true }
        self.respond(to: lookup.origin, with: outcome)
    }

    /// Runs a query; returns nil unless this node leads the partition.
    private mutating func history(for query: HistoryQuery) -> [PastChange]? {
        guard let group = self.leaseholder(of: query.partition) else { return nil }
        do throws(StoreError) {
            return try query.run(on: group, self.catalog, self.turn)
        } catch {
            self.turn.failure = error
            return []
        }
    }

    /// Responds to the ``HistoryQuery`` of another node.
    mutating func handleHistoryQuery(_ bytes: [UInt8], from origin: Origin) {
        guard let query = try? HistoryQuery(decoding: bytes) else {
            return self.fail(origin, .internalServer)
        }
        guard let changes = self.history(for: query) else {
            return self.respond(to: origin, with: .notLeader(hint: self.groups[query.partition]?.leader?.node))
        }
        var writer = ByteWriter()
        writer.list(changes) { $1.encode(into: &$0) }
        self.respond(to: origin, with: .relayed(status: 200, fields: [], body: writer.bytes))
    }

    /// Handles another node's response to a query; nil means that the node did not respond.
    mutating func handleHistoryResponse(
        _ outcome: ForwardedResponse?,
        _ id: UInt64,
        part: Int,
        from node: NodeID
    ) {
        var (state, leader, changes) = (PartState.done, NodeID?.none, [PastChange]())
        switch outcome {
        case .http(_, _, let body):
            var reader = ByteReader(body)
            changes = (try? reader.list(PastChange.init(from:))) ?? []
        case .notLeader(let hint):
            state = .stalled
            if let hint, hint != node, self.turn.peers.isReachable(hint, now: self.turn.now) {
                leader = hint
            }
        case nil: state = .stalled
        case .success, .failure: break
        }
        self.staleReads.lookups.update(id) {
            ($0.parts[part].state, $0.parts[part].leader, $0.parts[part].changes) = (
                state, leader, changes
            )
        }
        if state == .done || leader != nil { self.advanceLookup(id) }
    }
}
