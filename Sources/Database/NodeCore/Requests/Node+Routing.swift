import Catalog
import DynamoAPI
import PartiQL
import Placement
import Primitives
import Raft
import RaftGroups

/// Routes operations to the node that executes them, and handles retries and responses.
extension Node {
    /// Accepts an operation from a client or a peer.
    mutating func handleOperation(_ operation: Operation, from origin: Origin) {
        if self.isReplaced { return self.fail(origin, .internalServer) }
        self.turn.lastRequestAt = self.turn.now
        guard !self.requests.isFull else {
            let text = "Too many requests are queued on this node"
            return self.fail(origin, ServiceError(.throttling, text))
        }
        self.route(operation, origin, retryUntil: self.turn.now + NodeLimits.requestTimeout)
    }

    mutating func route(_ operation: Operation, _ origin: Origin, retryUntil: Instant) {
        do throws(ServiceError) {
            try self.dispatch(operation, origin, retryUntil)
        } catch {
            self.fail(origin, error)
        }
    }

    /// Passes an operation to its handler.
    ///
    /// - Throws: An error that rejects the operation immediately.
    private mutating func dispatch(_ operation: Operation, _ origin: Origin, _ retryUntil: Instant)
        throws(ServiceError)
    {
        if self.keys.hasUnusableKey, let error = self.keyController.rejection(of: operation) { throw error }
        if self.features.hasDenials, let error = self.catalog.denialError(for: operation) { throw error }
        if self.staleReads.isActive { self.prepareRewind(of: operation, origin) }
        switch operation {
        case .write, .getItem: self.routeItemOperation(operation, origin, retryUntil: retryUntil)
        case .query(let request): try self.routeQuery(request, operation, origin, retryUntil)
        case .scan(let request): try self.beginScan(request, operation, origin, retryUntil)
        case .searchVectors(let request):
            try self.beginSearch(request, operation, origin, retryUntil)
        case .batchGetItem(let request):
            try self.beginBatchGet(request, operation, origin, retryUntil)
        case .batchWriteItem(let request):
            try self.beginBatchWrite(request, operation, origin, retryUntil)
        case .transactGetItems(let request):
            self.beginTransactGet(request, operation, origin, retryUntil)
        case .transactWriteItems(let request):
            self.beginTransactWrite(request, operation, origin, retryUntil)
        case .statement(let request):
            try self.beginStatement(request, operation, origin, retryUntil)
        case .table(let request):
            if self.leadsCatalog(now: self.turn.now), self.groups[.catalog]?.isTransferringLeadership == false
            {
                self.executeTableOperation(request, origin, retryUntil: retryUntil)
            } else {
                self.forward(operation, origin, to: self.catalogLeader, retryUntil: retryUntil)
            }
        case .stream(let request): try self.routeStream(request, operation, origin, retryUntil)
        case .load(let request): try self.routeBulkLoad(request, operation, origin, retryUntil)
        case .immediate(let response): self.succeed(origin, response)
        }
    }

    /// Forwards an operation to `node`, or parks it until a target is reachable.
    mutating func forward(
        _ operation: Operation,
        _ origin: Origin,
        to node: NodeID?,
        retryUntil: Instant
    ) {
        switch origin {
        case .peer, .peerStatement:
            // Never forward twice: the first node decides where to retry.
            self.respond(to: origin, with: .notLeader(hint: node))
        case .client, .statement:
            guard let node, node != self.settings.id,
                self.turn.peers.isReachable(node, now: self.turn.now)
            else { return self.park(operation, origin, retryUntil) }
            let kind = PeerCall.Kind.operation(origin, operation, retryUntil: retryUntil)
            var deadline = self.turn.now + NodeLimits.forwardTimeout
            if self.settings.isImmediate, case .table(let request) = operation, !request.isRead {
                deadline = deadline + NodeLimits.tableChangeTimeout
            }
            let call = self.requests.registerCall(node, kind, until: deadline)
            if case .client(let request) = origin {
                self.outbox.add(.forward(request, operation, to: node, call: call))
            } else if let request = operation.encoded() {
                self.outbox.send(.statementRequest(call: call, request: request), to: node)
            } else {
                preconditionFailure("statements come to requests that nodes can pass on")
            }
        }
    }

    mutating func park(_ operation: Operation, _ origin: Origin, _ deadline: Instant) {
        switch origin {
        case .peer, .peerStatement: self.respond(to: origin, with: .notLeader(hint: nil))
        case .client, .statement: self.requests.park(operation, origin, until: deadline)
        }
    }

    /// Retries parked operations and fails those past their deadline.
    mutating func retryParked() {
        for entry in self.requests.takeParked() {
            if entry.deadline <= self.turn.now {
                self.fail(entry.origin, .internalServer)
            } else {
                self.route(entry.operation, entry.origin, retryUntil: entry.deadline)
            }
        }
    }

    /// Handles another node's response to a forwarded operation.
    mutating func handleForwardedResponse(_ call: PeerCall, _ reply: ForwardedResponse) {
        if case .history(let id, let part) = call.kind {
            return self.handleHistoryResponse(reply, id, part: part, from: call.node)
        }
        guard case .operation(let origin, let operation, let retryUntil) = call.kind else { return }
        switch reply {
        case .http(let status, let fields, let body):
            self.respond(to: origin, with: .relayed(status: status, fields: fields, body: body))
        case .success(let response): self.respond(to: origin, with: .success(response, nil))
        case .failure(let error): self.respond(to: origin, with: .failure(error))
        case .notLeader(let hint):
            guard retryUntil > self.turn.now else {
                return self.fail(origin, .internalServer)
            }
            // Follow a new hint immediately, so that a leader change costs only one hop.
            if let hint, hint != call.node, hint != self.settings.id {
                self.forward(operation, origin, to: hint, retryUntil: retryUntil)
            } else {
                self.park(operation, origin, retryUntil)
            }
        }
    }

    /// Fails all calls to a node that disconnected or stopped responding.
    ///
    /// Reads are retried. The outcome of a write is unknown, so its client receives an internal
    /// error, as it would from DynamoDB.
    mutating func failCalls(to node: NodeID) {
        for id in self.requests.calls.ids(where: { $0.node == node }) { self.failCall(id) }
    }

    mutating func expireCalls() {
        guard self.requests.calls.count > 0, self.timers.isDue(every: 5) else { return }
        let liveness = self.turn.peers.liveness
        let overdue = self.requests.calls.ids { call in
            call.deadline <= self.turn.now || !liveness.isResponsive(call.node, now: self.turn.now)
        }
        for id in overdue { self.failCall(id) }
    }

    private mutating func failCall(_ id: UInt64) {
        guard let call = self.requests.calls.remove(id) else { return }
        switch call.kind {
        case .operation(let origin, let operation, let retryUntil):
            let isRepeated =
                operation.isRead
                || self.settings.bug == .retryAppliedTwice && operation.isItemWrite
            if isRepeated, retryUntil > self.turn.now {
                self.park(operation, origin, retryUntil)
            } else {
                self.fail(origin, .internalServer)
            }
        case .part(let coordinator, let part):
            var result = WorkResult.unknown
            if self.requests.coordinators[coordinator]?.isReadOnly == true {
                result = call.deadline > self.turn.now ? .notLeader(hint: nil) : .failed
            }
            self.handlePartResult(of: coordinator, part: part, result)
        case .feed(let part):
            self.handleFeedResult(part, .unknown)
        case .checkName(let caller, let region, let until):
            guard until > self.turn.now else {
                return self.fail(caller.origin, self.unreachableError(of: region))
            }
            self.checkTableExists(caller, in: region, until: until)
        case .confirmReplica: break
        case .history(let id, let part): self.handleHistoryResponse(nil, id, part: part, from: call.node)
        case .fence(let origin, let operation, let retryUntil):
            self.park(operation, origin, retryUntil)
        }
    }

    // MARK: Choosing a replica

    /// Returns the local replica if it can serve consistent reads, even if its table is deleted.
    func leaseholder(of partition: PartitionID) -> PartitionReplica? {
        guard let group = self.groups[partition: partition], !group.isInstalling,
            group.canServeConsistentReads(self.turn.peers, now: self.turn.now)
        else { return nil }
        return group
    }

    /// Returns the local replica if it can serve a read with this consistency.
    func readableReplica(of partition: PartitionID, isConsistent: Bool) -> PartitionReplica? {
        guard let group = self.groups[partition: partition], !group.isInstalling,
            !group.isSealed, !group.isTableDeleted, group.ownsKeys
        else { return nil }
        if isConsistent || self.settings.readsFromLeader || self.settings.isImmediate {
            return self.leaseholder(of: partition)
        }
        return group.canServeReads && self.holdsBackfill(group) ? group : nil
    }

    /// Returns the local replica if it is the leader and the partition accepts writes.
    func writableReplica(of partition: PartitionID) -> PartitionReplica? {
        self.localLeader(of: partition).flatMap { $0.acceptsWrites ? $0 : nil }
    }

    /// Returns the local replica if it is the serving leader, even if the partition is not open.
    func localLeader(of partition: PartitionID) -> PartitionReplica? {
        guard let group = self.groups[partition: partition], group.isReadyLeader,
            !group.isTransferringLeadership, !group.isSealed, !group.isTableDeleted
        else { return nil }
        return group
    }

    /// Returns the node to which a partition's work should be forwarded.
    func forwardingTarget(for partition: PlacedPartition) -> NodeID? {
        // A joining or leaving replica may never learn who the leader is.
        if let group = self.groups[partition.id], group.leader != nil || group.isVoter {
            guard let leader = group.leader?.node, leader != self.settings.id,
                self.turn.peers.isReachable(leader, now: self.turn.now)
            else { return nil }
            return leader
        }
        func isReachable(_ node: NodeID) -> Bool {
            self.turn.peers.isReachable(node, now: self.turn.now)
        }
        // Avoid a draining node: a write in flight when it stops has an unknown outcome.
        func isUsable(_ node: NodeID) -> Bool {
            isReachable(node) && !self.drain.isDraining(node, now: self.turn.now)
        }
        if let hint = self.requests.leaderHints[partition.id], isUsable(hint) { return hint }
        let replicas = partition.replicas
        return (replicas.first { isUsable($0.node) } ?? replicas.first { isReachable($0.node) })?.node
    }

    // MARK: Responses

    mutating func succeed(_ origin: Origin, _ response: OperationResponse, note: ItemVersionInfo? = nil)
    {
        self.respond(to: origin, with: .success(response, note))
    }

    mutating func fail(_ origin: Origin, _ error: ServiceError) {
        self.respond(to: origin, with: .failure(error))
    }

    /// Delivers an operation's outcome to its local or remote origin.
    mutating func respond(to origin: Origin, with response: OperationOutcome) {
        if self.staleReads.isActive, self.holdForHistory(origin, response) { return }
        switch origin {
        case .client, .peer: self.outbox.respond(to: origin, with: response)
        case .statement(let id, let part):
            self.requests.statements.handleResponse(response, of: part, to: id)
            self.advanceStatement(id)
        case .peerStatement(let node, let call):
            self.outbox.send(.operationResponse(call: call, ForwardedResponse(response)), to: node)
        }
    }

    // MARK: MRSC tables

    /// Submits a request to the shared log of a partition that this node leads.
    mutating func submitToSharedLog(_ request: StrongRequestController.Request, _ group: PartitionReplica) {
        let rejection = self.strong.submit(request, group, &self.admission, self.catalog, &self.turn)
        if let rejection { self.performStrongAction(rejection, group) }
        self.executeOutputs(of: group)
    }

    mutating func performStrongAction(_ action: StrongRequestController.Action, _ group: PartitionReplica?) {
        switch action {
        case .respond(let pending, let index):
            guard let group else { return self.sendResponse(pending) }
            guard let index else { return self.acknowledge(pending, of: group) }
            self.respondWhenApplied(index, in: group, with: pending)
        case .retry(.operation(let operation, let origin, let deadline), isFenced: false):
            self.park(operation, origin, deadline)
        case .retry(.work(_, _, let origin), isFenced: false):
            self.sendWorkResult(origin, .notLeader(hint: nil))
        case .retry(let request, isFenced: true):
            self.strong.isFenced = true
            defer { self.strong.isFenced = false }
            switch request {
            case .operation(let operation, let origin, let deadline):
                self.route(operation, origin, retryUntil: deadline)
            case .work(let work, let partition, let origin):
                self.perform(work, on: partition, for: origin)
            }
        }
    }

    // MARK: Statements

    /// Starts a PartiQL request; a SELECT of a single item is routed as a GetItem.
    private mutating func beginStatement(
        _ statement: StatementOperation,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) throws(ServiceError) {
        if case .point(let point) = statement,
            let position = self.catalog.position(named: point.read.table),
            let get = point.getItemRequest(for: self.catalog.tables[position].schema)
        {
            return self.route(.getItem(get), origin, retryUntil: retryUntil)
        }
        let find = { [catalog] (name: String) in catalog.servingTable(named: name) }
        if !self.isCatalogCurrent, statement.tables.contains(where: { find($0) == nil }) {
            return self.confirmMissing(operation, origin, retryUntil)
        }
        if case .one(let request) = statement, case .select(let selection) = request.statement,
            let table = find(selection.source.table), self.needsCatalogCheck(forIndex: selection.source.index, of: table)
        {
            return self.confirmMissing(operation, origin, retryUntil)
        }
        var run = try StatementExecution(statement, origin, deadline: retryUntil, find)
        if let bug = self.settings.bug { run.inject(bug) }
        self.advanceStatement(self.requests.statements.begin(run))
    }

    /// Issues a statement's next operations, or responds to its client if it has finished.
    private mutating func advanceStatement(_ id: UInt64) {
        let (requests, deadline) = self.requests.statements.nextOperations(of: id, now: self.turn.now)
        for (origin, operation) in requests {
            self.route(operation, origin, retryUntil: deadline)
        }
        if let (origin, response) = self.requests.statements.removeIfFinished(id) { self.respond(to: origin, with: response) }
    }

    /// Handles an operation that a statement on another node issued.
    mutating func handleStatementRequest(_ request: [UInt8], from node: NodeID, call: UInt64) {
        let origin = Origin.peerStatement(node, call: call)
        if request.first == HistoryQuery.tag { return self.handleHistoryQuery(request, from: origin) }
        guard let operation = try? Operation(decoding: request), !operation.isStatement else {
            return self.fail(origin, .internalServer)
        }
        self.handleOperation(operation, from: origin)
    }

    // MARK: Unknown tables

    /// Whether the local catalog is current, so that a table missing from it does not exist.
    var isCatalogCurrent: Bool {
        self.requests.fencedVersion != nil || self.leadsCatalog(now: self.turn.now)
            || self.settings.bug == .staleMapAccepted
    }

    /// Returns whether an index may appear unreadable only because the local catalog is stale.
    func needsCatalogCheck(forIndex index: String?, of table: TableRecord) -> Bool {
        guard let index, table.options.local(named: index) == nil else { return false }
        let status = table.options.global(named: index)?.status ?? .creating
        return status == .creating && !self.isCatalogCurrent
    }

    /// Rejects an operation on a table that is missing or not serving.
    ///
    /// If the local catalog may be stale, the node first catches up with the catalog leader and
    /// routes the operation again.
    mutating func confirmMissing(
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant,
        _ error: ServiceError = .requestedResourceNotFound
    ) {
        if self.isCatalogCurrent { return self.fail(origin, error) }
        guard let leader = self.catalogLeader, leader != self.settings.id,
            self.turn.peers.isReachable(leader, now: self.turn.now)
        else { return self.park(operation, origin, retryUntil) }
        let kind = PeerCall.Kind.fence(origin, operation, retryUntil: retryUntil)
        let call = self.requests.registerCall(leader, kind, until: retryUntil)
        self.outbox.send(.catalogFence(call: call), to: leader)
    }

    mutating func handleCatalogFence(from node: NodeID, call: UInt64) {
        let index = self.leadsCatalog(now: self.turn.now) ? self.catalog.version : nil
        self.outbox.send(.catalogFenced(call: call, index: index), to: node)
    }

    mutating func handleFenceResponse(_ call: PeerCall, index: UInt64?) {
        guard case .fence(let origin, let operation, let retryUntil) = call.kind else { return }
        guard let index else { return self.park(operation, origin, retryUntil) }
        guard self.catalog.version < index else {
            self.requests.fencedVersion = index
            defer { self.requests.fencedVersion = nil }
            return self.route(operation, origin, retryUntil: retryUntil)
        }
        self.requests.hold(
            .init(operation: operation, origin: origin, version: index, deadline: retryUntil)
        )
    }

    /// Retries the operations whose fence the local catalog has reached.
    mutating func resumeFencedRequests() {
        for entry in self.requests.takeAwaiting() {
            if entry.version <= self.catalog.version {
                self.requests.fencedVersion = entry.version
                self.route(entry.operation, entry.origin, retryUntil: entry.deadline)
                self.requests.fencedVersion = nil
            } else if entry.deadline <= self.turn.now {
                self.fail(entry.origin, .internalServer)
            } else {
                self.requests.hold(entry)
            }
        }
    }
}
