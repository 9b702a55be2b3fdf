import DynamoAPI
import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

/// The simulated clients of every region, with their gateway and their history.
///
/// The load is an open loop: operations arrive at a fixed mean rate, regardless of earlier
/// outcomes. Each region has a pool of clients with one request each. If all are busy, the
/// operation is dropped and counted. The gateway sends requests to the region's nodes round-robin,
/// skips nodes that fail its health checks, and never sends a request twice.
final class Clients {
    private struct Client {
        var number: UInt32
        var isBusy = false
    }

    /// A request in flight; a class, because an operation is expensive to copy.
    final class PendingRequest {
        let id: UInt64
        let client: Int
        let drawn: GeneratedOperation
        let attempt: Int
        let operation: DynamoAPI.Operation
        /// The items of a batch.
        let parts: [Part]

        init(
            id: UInt64,
            client: Int,
            drawn: GeneratedOperation,
            attempt: Int,
            operation: DynamoAPI.Operation,
            parts: [Part] = []
        ) {
            self.id = id
            self.client = client
            self.drawn = drawn
            self.attempt = attempt
            self.operation = operation
            self.parts = parts
        }

        /// Returns a copy whose retry sends the remainder of a batch, query or scan.
        func continued(with rest: MultiItemOperation, attempt: Int) -> PendingRequest {
            var drawn = self.drawn
            drawn.kind = .wide(rest)
            return PendingRequest(
                id: self.id,
                client: self.client,
                drawn: drawn,
                attempt: attempt,
                operation: self.operation,
                parts: self.parts
            )
        }
    }

    struct Counts {
        var sent: UInt64 = 0
        var succeeded: UInt64 = 0
        var throttled: UInt64 = 0
        /// MRSC writes that conflicted with another region's write.
        var conflicts: UInt64 = 0
        var unknown: UInt64 = 0
        var dropped: UInt64 = 0
    }

    static let conflict = "ReplicatedWriteConflictException"

    let world: World
    let plan: WorkloadPlan
    let builder: WorkloadRequestBuilder
    @exclusivity(unchecked) var source: WorkloadGenerator
    @exclusivity(unchecked) private var random: SplitMix64
    @exclusivity(unchecked) private var clients: [[Client]]
    @exclusivity(unchecked) private(set) var pending: [UInt64: PendingRequest] = [:]
    /// The request deadlines, which are in order because all requests have the same timeout.
    @exclusivity(unchecked) private var deadlines: [(at: Instant, id: UInt64)] = []
    @exclusivity(unchecked) private var deadlineHead = 0
    /// Requests that will be retried after a pause.
    private var retries: [PendingRequest] = []
    @exclusivity(unchecked) private var nextRequest: UInt64 = 1
    /// The last version of each key that each region's clients saw.
    @exclusivity(unchecked) var seen: [[WriteName?]]
    /// The completion handlers of admin requests, by request number.
    @exclusivity(unchecked) private var adminCallbacks: [UInt64: (OperationOutcome) -> Void] = [:]
    @exclusivity(unchecked) private(set) var counts = Counts()
    /// The recorded history, or nil if recording is off.
    @exclusivity(unchecked) var history: History?
    private let keyNames: [KeyName]
    @exclusivity(unchecked) private(set) var isSending = false
    @exclusivity(unchecked) private var beganAt: Instant?
    /// Whether the final queries are running, all of which must succeed.
    @exclusivity(unchecked) var isRunningFinalQueries = false
    /// Descriptions of responses that a client must never get.
    @exclusivity(unchecked) private(set) var violations: [String] = []
    /// Whether a fault revokes some region's replication permission.
    var mayBeDenied = false
    /// The fault of each region's endpoint, or nil if it is healthy.
    @exclusivity(unchecked) var endpoints: [SimulatedEndpointFault?]
    /// Whether the table is an MRSC table.
    @exclusivity(unchecked) var isStrong = false
    /// The regions that may have left the table.
    @exclusivity(unchecked) var leaving: [Int] = []
    /// Routes a request through a cache, and returns whether it did.
    @exclusivity(unchecked) var cacheInterceptor: ((PendingRequest) -> Bool)?
    /// The global endpoint, or nil if clients call regions directly.
    @exclusivity(unchecked) var routes: SimulatedGlobalEndpoint?
    /// Nil until a request fault begins.
    @exclusivity(unchecked) var rules: RequestFaultInjector?
    /// Requests that a slow endpoint is delaying.
    @exclusivity(unchecked) var delayed: Set<UInt64> = []
    /// Writes that an endpoint will deliver although their clients get no response, by number.
    var lateWrites: [UInt64: LateWrite] = [:]
    /// When each region last served a request, for liveness.
    @exclusivity(unchecked) private(set) var servedAt: [Instant]
    /// When each region last served a write and a read through an MRSC table's log.
    @exclusivity(unchecked) private var sharedAt: [(write: Instant, read: Instant)]
    /// The TTL of each write's item in epoch seconds, by write number.
    @exclusivity(unchecked) private(set) var expiries: [UInt64: Int] = [:]

    init(_ world: World, _ plan: WorkloadPlan, seed: UInt64, history: consuming History?) {
        self.world = world
        self.plan = plan
        self.builder = WorkloadRequestBuilder(keys: plan.keys, padding: plan.padding, plan.table)
        self.source = WorkloadGenerator(plan, seed: seed)
        self.random = SplitMix64(seed: seed ^ 0x6A7E_3A7E)
        let regions = world.plan.regions.count
        var number: UInt32 = 0
        self.clients = (0..<regions).map { _ in
            (0..<plan.clientsPerRegion).map { _ in
                number += 1
                return Client(number: number)
            }
        }
        self.seen = (0..<regions).map { _ in [WriteName?](repeating: nil, count: plan.keys) }
        self.servedAt = [Instant](repeating: .zero, count: regions)
        self.sharedAt = (0..<regions).map { _ in (.zero, .zero) }
        self.endpoints = [SimulatedEndpointFault?](repeating: nil, count: regions)
        var history = history
        let forms = self.builder
        self.keyNames = (0..<plan.keys).map { key in
            history?.names.key(forms.historyKey(key), table: WorkloadRequestBuilder.tableBytes)
                ?? KeyName(UInt32(key))
        }
        self.history = history
    }

    func keyName(_ number: Int) -> KeyName { self.keyNames[number] }

    /// The client's number in the history.
    func number(of pending: PendingRequest) -> UInt32 {
        self.clients[pending.drawn.region][pending.client].number
    }

    // MARK: Requests

    func start() {
        self.beganAt = self.beganAt ?? self.world.now
        self.isSending = true
        self.scheduleArrival()
    }

    func stop() { self.isSending = false }

    private func scheduleArrival() {
        guard self.isSending, !self.source.isExhausted else { return }
        self.world.eventQueue.schedule(.arrival, 0, at: self.world.now + self.source.nextInterval())
    }

    /// Starts the next operation of the open loop.
    func handleArrival() {
        guard self.isSending else { return }
        if var drawn = self.source.next() {
            let time = self.world.now.since(self.beganAt ?? self.world.now)
            drawn.region = self.plan.targetRegion(for: drawn.region, after: time)
            if let region = self.routes.map({ $0.region(for: drawn) }) ?? drawn.region {
                drawn.region = region
                self.assignToClient(drawn)
            }
        }
        self.scheduleArrival()
    }

    /// Tests whether a region serves by sending an extra read, plus a write for an MRSC table.
    func sendLivenessProbe(in region: Int) {
        var drawn = self.plan.read(in: region)
        // Add no strong reads to a workload without any, where they would be the only evidence.
        if self.isStrong { drawn.kind = self.plan.mix.strongGet > 0 ? .strongGet : .eventualGet }
        for kind in self.isStrong ? [drawn.kind, .put] : [drawn.kind] {
            drawn.kind = kind
            self.assignToClient(drawn)
        }
    }

    private func assignToClient(_ drawn: GeneratedOperation) {
        guard let free = self.clients[drawn.region].firstIndex(where: { !$0.isBusy }) else {
            self.counts.dropped += 1
            return
        }
        self.clients[drawn.region][free].isBusy = true
        self.sendRequest(drawn, client: free, attempt: 1)
    }

    func sendRequest(_ drawn: GeneratedOperation, client: Int, attempt: Int) {
        let id = self.nextOperationID()
        self.counts.sent += 1
        let pending = self.makeRequest(drawn, id: id, client: client, attempt: attempt)
        self.pending[id] = pending
        self.world.trace.record(
            at: self.world.now,
            node: drawn.region,
            .asked,
            detail: id,
            text: "\(id) \(drawn.kind) k\(drawn.key) by client \(self.number(of: pending))"
        )
        let deadline = self.world.now + self.plan.timeout
        if self.deadlineHead == self.deadlines.count {
            self.world.eventQueue.schedule(.deadline, 0, at: deadline)
        }
        self.deadlines.append((deadline, id))
        let latency = self.plan.latencyMax > 0 ? self.random.below(self.plan.latencyMax) : 0
        guard latency > 0 else { return self.dispatch(id) }
        self.schedule(.request, id, after: latency)
    }

    /// Schedules an event for a request, whose id is truncated to the queue's 32 bits.
    func schedule(_ kind: SimulationEventQueue.Kind, _ id: UInt64, after span: Nanoseconds) {
        self.world.eventQueue.schedule(kind, Int(id & 0xFFFF_FFFF), at: self.world.now + span)
    }

    private func makeRequest(
        _ drawn: GeneratedOperation,
        id: UInt64,
        client: Int,
        attempt: Int
    ) -> PendingRequest {
        if case .wide(let wide) = drawn.kind {
            return self.multiItemRequest(wide, drawn, id: id, client: client, attempt: attempt)
        }
        let write = drawn.kind.isGet && !drawn.isStatement ? [] : WorkloadRequestBuilder.writeName(id)
        var condition = WriteCondition.none
        let operation: DynamoAPI.Operation
        let attributes = self.attributes(of: id, isUpdate: drawn.kind == .update)
        switch drawn.kind {
        case _ where drawn.isStatement:
            (operation, condition) = self.builder.statement(drawn, write, attributes)
        case .put: operation = .write(self.builder.put(drawn.key, write, attributes))
        case .update: operation = .write(self.builder.update(drawn.key, write, attributes))
        case .conditionalPut:
            let previous = drawn.wantsAbsence ? nil : self.seen[drawn.region][drawn.key]
            condition = previous.map { .previous($0) } ?? .exists(false)
            let text = previous.map { self.text(of: $0) }
            operation = .write(self.builder.put(drawn.key, write, attributes).conditional(on: text))
        case .delete: operation = .write(self.builder.delete(drawn.key))
        case .strongGet: operation = .getItem(self.builder.get(drawn.key, isConsistent: true))
        case .eventualGet: operation = .getItem(self.builder.get(drawn.key, isConsistent: false))
        case .wide: preconditionFailure("asked for otherwise")
        }
        let pending = PendingRequest(
            id: id,
            client: client,
            drawn: drawn,
            attempt: attempt,
            operation: self.history == nil ? operation : operation.reportingVersions()
        )
        self.recordInvocation(
            drawn.kind.historyKind,
            of: Part(id: id, key: drawn.key),
            pending,
            condition: condition,
            isConsistent: drawn.kind == .strongGet
        )
        return pending
    }

    /// Returns a write's index and TTL attributes.
    func attributes(of id: UInt64, isUpdate: Bool) -> WriteAttributes {
        let attributes = WriteAttributes(
            self.plan.table,
            write: id,
            isUpdate: isUpdate,
            second: Int(self.world.exactTime / 1_000_000_000)
        )
        if let expiry = attributes.expiry { self.expiries[id] = expiry }
        return attributes
    }

    func text(of write: WriteName) -> [UInt8] {
        self.history?.names.bytes(of: write) ?? WorkloadRequestBuilder.writeName(UInt64(write.number))
    }

    // MARK: Gateway

    /// Completes a dead process's requests with unknown outcomes.
    func failRequests(on machine: Machine) {
        let requests = machine.requests
        machine.requests = []
        for number in requests {
            if let done = self.adminCallbacks.removeValue(forKey: number) {
                done(.failure(.internalServer))
            } else {
                self.finish(number, .unknown("ConnectionLost"))
            }
        }
    }

    // MARK: Outcomes

    enum Outcome {
        case success(OperationResponse, ItemVersionInfo?)
        case conditionFailed(ItemVersionInfo?)
        case refused(String)
        case unknown(String)
        /// A cancelled transaction, with a reason for each action.
        case cancelled([CancellationReason])
    }

    func handleResponse(_ id: RequestID, by machine: Machine, _ reply: OperationOutcome) {
        let number = id.number
        if let index = machine.requests.firstIndex(of: number) {
            machine.requests.remove(at: index)
        }
        if !self.adminCallbacks.isEmpty, let done = self.adminCallbacks.removeValue(forKey: number) {
            return done(reply)
        }
        self.handleResponse(number, reply)
    }

    func handleResponse(_ number: UInt64, _ reply: OperationOutcome) {
        switch reply {
        case .success(let response, let note): self.finish(number, .success(response, note))
        case .failure(let error):
            // The client may have timed out already.
            guard let pending = self.pending[number] else { return }
            self.finish(number, self.outcome(of: error, to: pending))
        case .relayed, .notLeader: self.finish(number, .unknown("InternalServerError"))
        }
    }

    private func outcome(of error: ServiceError, to pending: PendingRequest) -> Outcome {
        if error.throttling != nil { self.counts.throttled += 1 }
        // A read of an index that is created or dropped during the run may be rejected.
        if pending.drawn.kind.readsTransientIndex, error.kind.status == 400 {
            return .refused("\(error.kind)")
        }
        switch error.kind {
        case .conditionalCheckFailed: return .conditionFailed(error.version)
        case .duplicateItem where pending.drawn.isStatement: return .conditionFailed(error.version)
        case .internalServer: return .unknown("InternalServerError")
        case .throttling: return .refused("ThrottlingException")
        case .transactionCancelled: return .cancelled(error.reasons)
        case .transactionConflict: return .refused("TransactionConflictException")
        case .accessDenied where self.mayBeDenied && self.isStrong:
            return .refused("AccessDeniedException")
        case .replicatedWriteConflict where self.isStrong:
            self.counts.conflicts += 1
            return .refused(Self.conflict)
        case .resourceNotFound:
            if !self.leaving.contains(pending.drawn.region) {
                self.reportViolation("a request to an active table was rejected: \(error.message)")
            }
            return .refused("ResourceNotFoundException")
        case .validation, .duplicateItem, .resourceInUse, .backupTableNotFound,
            .globalTableNotFound,
            .serialization, .unknownOperation, .provisionedThroughputExceeded, .limitExceeded,
            .requestLimitExceeded, .itemCollectionSizeLimitExceeded, .policyNotFound,
            .transactionInProgress, .idempotentParameterMismatch, .replicatedWriteConflict,
            .accessDenied, .unrecognizedClient, .missingAuthenticationToken, .incompleteSignature,
            .serviceUnavailable, .expiredIterator, .trimmedDataAccess, .triggerNotFound,
            .invalidTrigger, .triggerExists:
            self.reportViolation("a valid request was rejected: \(error.kind): \(error.message)")
            return .refused("\(error.kind)")
        }
    }

    func reportViolation(_ text: String) {
        if self.violations.count < 10 { self.violations.append(text) }
    }

    /// Times out the requests whose deadlines have passed, oldest first.
    func expireRequests() {
        while self.deadlineHead < self.deadlines.count {
            let next = self.deadlines[self.deadlineHead]
            if self.pending[next.id] == nil {
                self.deadlineHead += 1
            } else if next.at <= self.world.now {
                self.deadlineHead += 1
                self.keepIfDelayed(next.id)
                self.finish(next.id, .unknown("Timeout"))
            } else {
                break
            }
        }
        if self.deadlineHead == self.deadlines.count {
            self.deadlines.removeAll(keepingCapacity: true)
            self.deadlineHead = 0
        } else {
            self.world.eventQueue.schedule(.deadline, 0, at: self.deadlines[self.deadlineHead].at)
        }
    }

    func finish(_ number: UInt64, _ outcome: Outcome) {
        var outcome = outcome
        if let rules = self.rules, let pending = self.pending[number] {
            guard let changed = rules.outcome(outcome, of: pending) else { return }
            outcome = changed
        }
        guard let pending = self.pending.removeValue(forKey: number) else { return }
        let now = self.world.now
        self.world.trace.record(
            at: now,
            node: pending.drawn.region,
            .answered,
            detail: number,
            text: "\(number) \(outcome)"
        )
        self.count(outcome, of: pending.drawn)
        if case .wide(let wide) = pending.drawn.kind {
            return self.finish(pending, wide, outcome)
        }
        switch outcome {
        case .success(let response, let note): self.recordCompletion(of: pending, response: response, note: note)
        case .conditionFailed(let note):
            let part = Part(id: number, key: pending.drawn.key)
            self.recordConditionFailure(part, in: pending.drawn.region, note)
        case .cancelled: preconditionFailure("no transaction")
        case .refused(let error):
            self.recordRejection(of: number, error)
            return self.retryOrRelease(pending, mayRetry: true)
        case .unknown(let error):
            self.recordUnknownOutcome(of: number, error)
            return self.retryOrRelease(pending, mayRetry: true)
        }
        self.retryOrRelease(pending, mayRetry: false)
    }

    private func count(_ outcome: Outcome, of drawn: GeneratedOperation) {
        switch outcome {
        case .success:
            self.counts.succeeded += 1
            self.recordServed(drawn)
        case .conditionFailed, .cancelled, .refused: break
        case .unknown: self.counts.unknown += 1
        }
    }

    /// Records that a region served a request.
    ///
    /// An MRSC region must serve both writes and strong reads, since the rest needs no other
    /// region.
    private func recordServed(_ drawn: GeneratedOperation) {
        let (region, now) = (drawn.region, self.world.now)
        guard self.isStrong else { return self.servedAt[region] = now }
        switch drawn.kind {
        case .put, .update, .conditionalPut: self.sharedAt[region].write = now
        case .strongGet: self.sharedAt[region].read = now
        case .eventualGet where self.plan.mix.strongGet == 0: self.sharedAt[region].read = now
        case .delete, .eventualGet, .wide: return
        }
        self.servedAt[region] = min(self.sharedAt[region].write, self.sharedAt[region].read)
    }

    /// Frees the client, or retries with exponential backoff as an SDK does.
    func retryOrRelease(_ pending: PendingRequest, mayRetry: Bool) {
        let most = self.isRunningFinalQueries ? Self.attemptsMax : self.plan.attemptsMax
        guard mayRetry, pending.attempt < most, self.isSending || self.isRunningFinalQueries else {
            self.clients[pending.drawn.region][pending.client].isBusy = false
            return
        }
        self.scheduleRetry(pending, within: .milliseconds(50) << UInt64(pending.attempt - 1))
    }

    func scheduleRetry(_ pending: PendingRequest, within pause: Nanoseconds) {
        self.retries.append(pending)
        self.schedule(.retry, pending.id, after: 1 + self.random.below(pause))
    }

    func sendRetry(_ number: UInt64) {
        guard let index = self.retries.firstIndex(where: { $0.id == number }) else { return }
        let pending = self.retries.remove(at: index)
        self.sendRequest(pending.drawn, client: pending.client, attempt: pending.attempt + 1)
    }

    var waitingCount: Int { self.pending.count + self.retries.count + self.lateWrites.count }

    /// Completes all pending requests with unknown outcomes.
    func abandonAll() {
        self.isSending = false
        self.isRunningFinalQueries = false
        self.retries = []
        self.lateWrites = [:]
        let waiting = self.pending.keys.sorted()
        for number in waiting { self.finish(number, .unknown("Abandoned")) }
    }

    /// Allocates an id for a request or another history operation.
    func nextOperationID() -> UInt64 {
        self.nextRequest += 1
        return self.nextRequest - 1
    }

    func randomFingerprint() -> UInt64 { self.source.randomFingerprint() ^ self.random.next() }

    // MARK: History

    private func recordCompletion(
        of pending: PendingRequest,
        response: OperationResponse,
        note: ItemVersionInfo?
    ) {
        guard self.history != nil else { return }
        var completion = Completion(id: pending.id, time: self.world.now.nanoseconds)
        completion.timestamp = note?.timestamp.map { HistoryTimestamp($0) }
        if pending.drawn.kind.isGet {
            if case .getItem(let reply) = response {
                completion.write = self.observed(reply.item?.writeID)
            } else if case .statement(.page(let page)) = response {
                completion.write = self.observed(page.items.first?.writeID)
            }
        } else {
            completion.write = .write(self.writeName(pending.id))
            completion.previous = note.map { self.observed($0.previousWrite) } ?? .unknown
        }
        if let name = completion.write.name {
            self.seen[pending.drawn.region][pending.drawn.key] =
                pending.drawn.kind == .delete ? nil : name
        }
        self.history!.append(.ok(completion))
    }

    func recordConditionFailure(_ part: Part, in region: Int, _ note: ItemVersionInfo?) {
        guard self.history != nil else { return }
        let previous = note.map { self.observed($0.previousWrite) }
        if let previous { self.seen[region][part.key] = previous.name }
        self.recordRejection(of: part.id, FailedOperation.conditionFailed, saw: previous ?? .unknown)
    }

    // MARK: Operators

    /// Sends an admin request to a node, and calls `done` once with the response.
    func sendAdminRequest(
        _ operation: DynamoAPI.Operation,
        at machine: Machine,
        _ done: @escaping (OperationOutcome) -> Void
    ) {
        guard machine.isAlive else { return done(.failure(.internalServer)) }
        let number = self.nextOperationID()
        self.adminCallbacks[number] = done
        machine.requests.append(number)
        self.world.enqueue(.operation(operation, .client(RequestID(number))), to: machine)
    }
}

extension GeneratedOperation.Kind {
    var historyKind: OperationKind {
        switch self {
        case .put, .conditionalPut: .put
        case .update: .update
        case .delete: .delete
        case .strongGet, .eventualGet: .get
        case .wide: preconditionFailure("several operations")
        }
    }
}
