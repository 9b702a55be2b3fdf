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
final class SimulatedClients {
    private struct Client {
        var number: UInt32
        var isBusy = false
    }

    /// A request in flight; a class, because an operation is expensive to copy.
    final class PendingRequest {
        let id: UInt64
        let client: Int
        let generated: GeneratedOperation
        let attempt: Int
        let operation: DynamoAPI.Operation
        /// The items of a batch.
        let parts: [RequestItem]

        init(
            id: UInt64,
            client: Int,
            generated: GeneratedOperation,
            attempt: Int,
            operation: DynamoAPI.Operation,
            parts: [RequestItem] = []
        ) {
            self.id = id
            self.client = client
            self.generated = generated
            self.attempt = attempt
            self.operation = operation
            self.parts = parts
        }

        /// Returns a copy whose retry sends the remainder of a batch, query or scan.
        func withRemainingItems(_ rest: MultiItemOperation, attempt: Int) -> PendingRequest {
            var generated = self.generated
            generated.kind = .wide(rest)
            return PendingRequest(
                id: self.id,
                client: self.client,
                generated: generated,
                attempt: attempt,
                operation: self.operation,
                parts: self.parts
            )
        }
    }

    struct RequestCounts {
        var sent: UInt64 = 0
        var succeeded: UInt64 = 0
        var throttled: UInt64 = 0
        /// MRSC writes that conflicted with another region's write.
        var conflicts: UInt64 = 0
        var unknown: UInt64 = 0
        var dropped: UInt64 = 0
    }

    static let conflict = "ReplicatedWriteConflictException"

    let world: SimulatedCluster
    let plan: WorkloadPlan
    let builder: WorkloadRequestBuilder
    var generator: WorkloadGenerator
    private var random: SplitMix64
    private var clients: [[Client]]
    private(set) var pending: [UInt64: PendingRequest] = [:]
    /// The request deadlines, which are in order because all requests have the same timeout.
    private var deadlines: [(at: Instant, id: UInt64)] = []
    private var deadlineHead = 0
    /// Requests that will be retried after a pause.
    private var retries: [PendingRequest] = []
    private var nextRequest: UInt64 = 1
    /// The last version of each key that each region's clients saw.
    var lastSeenWrites: [[InternedWriteID?]]
    /// The completion handlers of admin requests, by request number.
    private var adminCallbacks: [UInt64: (OperationOutcome) -> Void] = [:]
    private(set) var counts = RequestCounts()
    /// The recorded history, or nil if recording is off.
    var history: History?
    private let keyNames: [InternedKey]
    private(set) var isSending = false
    private var beganAt: Instant?
    /// Whether the final queries are running, all of which must succeed.
    var isRunningFinalQueries = false
    /// Descriptions of responses that a client must never get.
    private(set) var violations: [String] = []
    /// Whether a fault revokes some region's replication permission.
    var mayBeDenied = false
    /// The fault of each region's endpoint, or nil if it is healthy.
    var endpointFaults: [SimulatedEndpointFault?]
    /// Whether the table is an MRSC table.
    var isStrong = false
    /// The regions that may have left the table.
    var leaving: [Int] = []
    /// Routes a request through a cache, and returns whether it did.
    var cacheInterceptor: ((PendingRequest) -> Bool)?
    /// The global endpoint, or nil if clients call regions directly.
    var globalEndpoint: SimulatedGlobalEndpoint?
    /// The customers that send the requests in place of the clients' own load, until they stop.
    var customers: SimulatedCustomers?
    private var customerCallbacks: [UInt64: (RequestOutcome) -> Void] = [:]
    /// Nil until a request fault begins.
    var requestFaults: RequestFaultInjector?
    /// Requests that a slow endpoint is delaying.
    var delayed: Set<UInt64> = []
    /// Writes that an endpoint will deliver although their clients get no response, by number.
    var delayedWrites: [UInt64: DelayedWrite] = [:]
    /// When each region last served a request, for liveness.
    private(set) var servedAt: [Instant]
    /// When each region last served a write and a read through an MRSC table's log.
    private var strongServedAt: [(write: Instant, read: Instant)]
    /// The TTL of each write's item in epoch seconds, by write number.
    private(set) var expiries: [UInt64: Int] = [:]

    init(_ world: SimulatedCluster, _ plan: WorkloadPlan, seed: UInt64, history: consuming History?)
    {
        self.world = world
        self.plan = plan
        self.builder = WorkloadRequestBuilder(keys: plan.keys, padding: plan.padding, plan.table)
        self.generator = WorkloadGenerator(plan, seed: seed)
        self.random = SplitMix64(seed: seed ^ 0x6A7E_3A7E)
        let regions = world.plan.regions.count
        var number: UInt32 = 0
        self.clients = (0..<regions).map { _ in
            (0..<plan.clientsPerRegion).map { _ in
                number += 1
                return Client(number: number)
            }
        }
        self.lastSeenWrites = (0..<regions).map { _ in
            [InternedWriteID?](repeating: nil, count: plan.keys)
        }
        self.servedAt = [Instant](repeating: .zero, count: regions)
        self.strongServedAt = (0..<regions).map { _ in (.zero, .zero) }
        self.endpointFaults = [SimulatedEndpointFault?](repeating: nil, count: regions)
        var history = history
        let forms = self.builder
        self.keyNames = (0..<plan.keys).map { key in
            history?.names.internKey(
                forms.keyTextForHistory(key),
                table: WorkloadRequestBuilder.tableBytes
            )
                ?? InternedKey(UInt32(key))
        }
        self.history = history
    }

    func internedKey(_ number: Int) -> InternedKey { self.keyNames[number] }

    /// The client's number in the history.
    func clientID(of pending: PendingRequest) -> UInt32 {
        self.clients[pending.generated.region][pending.client].number
    }

    // MARK: Requests

    func start() {
        self.beganAt = self.beganAt ?? self.world.now
        self.isSending = true
        self.scheduleNextOperation()
    }

    func stop() { self.isSending = false }

    private func scheduleNextOperation() {
        guard self.isSending, !self.generator.isExhausted else { return }
        self.world.eventQueue.schedule(
            .arrival,
            0,
            at: self.world.now + self.generator.nextInterval()
        )
    }

    /// Starts the next operation of the open loop.
    func startNextOperation() {
        guard self.isSending else { return }
        if self.customers?.isStopped != false, var generated = self.generator.next() {
            let time = self.world.now.since(self.beganAt ?? self.world.now)
            generated.region = self.plan.targetRegion(for: generated.region, after: time)
            if let region = self.globalEndpoint.map({ $0.resolveRegion(for: generated) })
                ?? generated.region
            {
                generated.region = region
                self.assignOperationToIdleClient(generated)
            }
        }
        self.scheduleNextOperation()
    }

    /// Tests whether a region serves by sending an extra read, plus a write for an MRSC table.
    func sendLivenessProbe(in region: Int) {
        var generated = self.plan.makeRead(in: region)
        // Add no strong reads to a workload without any, where they would be the only evidence.
        if self.isStrong {
            generated.kind = self.plan.mix.strongGet > 0 ? .strongGet : .eventualGet
        }
        for kind in self.isStrong ? [generated.kind, .put] : [generated.kind] {
            generated.kind = kind
            self.assignOperationToIdleClient(generated)
        }
    }

    /// Sends one attempt of a customer; its outcome is nil if every client is busy.
    func sendForCustomer(
        _ operation: GeneratedOperation,
        _ done: @escaping (RequestOutcome?) -> Void
    ) {
        guard self.clients[operation.region].contains(where: { !$0.isBusy }) else {
            return done(nil)
        }
        self.customerCallbacks[self.nextRequest] = done
        self.assignOperationToIdleClient(operation)
    }

    private func assignOperationToIdleClient(_ generated: GeneratedOperation) {
        guard let free = self.clients[generated.region].firstIndex(where: { !$0.isBusy }) else {
            self.counts.dropped += 1
            return
        }
        self.clients[generated.region][free].isBusy = true
        self.sendRequest(generated, client: free, attempt: 1)
    }

    func sendRequest(_ generated: GeneratedOperation, client: Int, attempt: Int) {
        let id = self.nextOperationID()
        self.counts.sent += 1
        let pending = self.makeRequest(generated, id: id, client: client, attempt: attempt)
        self.pending[id] = pending
        self.world.trace.recordEvent(
            at: self.world.now,
            node: generated.region,
            .asked,
            detail: id,
            text:
                "\(id) \(generated.kind) k\(generated.key) by client \(self.clientID(of: pending))"
        )
        let deadline = self.world.now + self.plan.timeout
        if self.deadlineHead == self.deadlines.count {
            self.world.eventQueue.schedule(.deadline, 0, at: deadline)
        }
        self.deadlines.append((deadline, id))
        let latency = self.plan.latencyMax > 0 ? self.random.next(below: self.plan.latencyMax) : 0
        guard latency > 0 else { return self.dispatchRequest(id) }
        self.scheduleEvent(.request, request: id, after: latency)
    }

    /// Schedules an event for a request, whose id is truncated to the queue's 32 bits.
    func scheduleEvent(
        _ kind: SimulationEventQueue.Kind,
        request id: UInt64,
        after span: Nanoseconds
    ) {
        self.world.eventQueue.schedule(kind, Int(id & 0xFFFF_FFFF), at: self.world.now + span)
    }

    private func makeRequest(
        _ generated: GeneratedOperation,
        id: UInt64,
        client: Int,
        attempt: Int
    ) -> PendingRequest {
        if case .wide(let wide) = generated.kind {
            return self.makeMultiItemRequest(
                wide,
                for: generated,
                id: id,
                client: client,
                attempt: attempt
            )
        }
        let write =
            generated.kind.isGet && !generated.isStatement
            ? [] : WorkloadRequestBuilder.makeWriteID(id)
        var condition = WriteCondition.none
        let operation: DynamoAPI.Operation
        let attributes = self.makeWriteAttributes(of: id, isUpdate: generated.kind == .update)
        switch generated.kind {
        case _ where generated.isStatement:
            (operation, condition) = self.builder.makePartiQLRequest(
                generated,
                writeID: write,
                attributes: attributes
            )
        case .put:
            operation = .write(
                self.builder.makePut(key: generated.key, writeID: write, attributes: attributes)
            )
        case .update:
            operation = .write(
                self.builder.makeUpdate(key: generated.key, writeID: write, attributes: attributes)
            )
        case .conditionalPut:
            let previous =
                generated.wantsAbsence ? nil : self.lastSeenWrites[generated.region][generated.key]
            condition = previous.map { .previous($0) } ?? .exists(false)
            let text = previous.map { self.writeIDBytes(of: $0) }
            operation = .write(
                self.builder.makePut(key: generated.key, writeID: write, attributes: attributes)
                    .requiringVersion(text)
            )
        case .delete: operation = .write(self.builder.makeDelete(key: generated.key))
        case .strongGet:
            operation = .getItem(self.builder.makeGet(key: generated.key, isConsistent: true))
        case .eventualGet:
            operation = .getItem(self.builder.makeGet(key: generated.key, isConsistent: false))
        case .wide: preconditionFailure("multi-item requests are built separately")
        }
        let pending = PendingRequest(
            id: id,
            client: client,
            generated: generated,
            attempt: attempt,
            operation: self.history == nil ? operation : operation.withItemVersionReporting()
        )
        self.recordInvocation(
            generated.kind.historyKind,
            of: RequestItem(id: id, key: generated.key),
            pending,
            condition: condition,
            isConsistent: generated.kind == .strongGet
        )
        return pending
    }

    /// Returns a write's index and TTL attributes.
    func makeWriteAttributes(of id: UInt64, isUpdate: Bool) -> IndexAndTTLAttributes {
        let attributes = IndexAndTTLAttributes(
            self.plan.table,
            write: id,
            isUpdate: isUpdate,
            second: Int(self.world.exactTime / 1_000_000_000)
        )
        if let expiry = attributes.expiry { self.expiries[id] = expiry }
        return attributes
    }

    func writeIDBytes(of write: InternedWriteID) -> [UInt8] {
        self.history?.names.bytes(of: write)
            ?? WorkloadRequestBuilder.makeWriteID(UInt64(write.number))
    }

    // MARK: Gateway

    /// Completes a dead process's requests with unknown outcomes.
    func failRequests(on machine: SimulatedMachine) {
        let requests = machine.requests.map(\.number)
        machine.requests = []
        for number in requests {
            if let done = self.adminCallbacks.removeValue(forKey: number) {
                done(.failure(.internalServer))
            } else {
                self.finishRequest(number, outcome: .unknown("ConnectionLost"))
            }
        }
    }

    // MARK: Outcomes

    enum RequestOutcome {
        case success(OperationResponse, ItemVersionInfo?)
        case conditionFailed(ItemVersionInfo?)
        case refused(String)
        case unknown(String)
        /// A cancelled transaction, with a reason for each action.
        case cancelled([CancellationReason])
    }

    func handleResponse(_ id: RequestID, by machine: SimulatedMachine, _ reply: OperationOutcome) {
        let number = id.number
        if let index = machine.requests.firstIndex(where: { $0.number == number }) {
            machine.requests.remove(at: index)
        }
        if !self.adminCallbacks.isEmpty, let done = self.adminCallbacks.removeValue(forKey: number)
        {
            return done(reply)
        }
        self.handleResponse(to: number, reply)
    }

    func handleResponse(to number: UInt64, _ reply: OperationOutcome) {
        switch reply {
        case .success(let response, let note):
            self.finishRequest(number, outcome: .success(response, note))
        case .failure(let error):
            // The client may have timed out already.
            guard let pending = self.pending[number] else { return }
            self.finishRequest(number, outcome: self.classifyError(error, for: pending))
        case .relayed, .notLeader:
            self.finishRequest(number, outcome: .unknown("InternalServerError"))
        }
    }

    private func classifyError(_ error: ServiceError, for pending: PendingRequest) -> RequestOutcome
    {
        if error.throttling != nil { self.counts.throttled += 1 }
        // A read of an index that is created or dropped during the run may be rejected.
        if pending.generated.kind.readsTransientIndex, error.kind.status == 400 {
            return .refused("\(error.kind)")
        }
        switch error.kind {
        case .conditionalCheckFailed: return .conditionFailed(error.version)
        case .duplicateItem where pending.generated.isStatement:
            return .conditionFailed(error.version)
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
            if !self.leaving.contains(pending.generated.region) {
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
                self.retainTimedOutWrite(next.id)
                self.finishRequest(next.id, outcome: .unknown("Timeout"))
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

    func finishRequest(_ number: UInt64, outcome: RequestOutcome) {
        var outcome = outcome
        if let rules = self.requestFaults, let pending = self.pending[number] {
            guard let changed = rules.interceptResponse(outcome, of: pending) else { return }
            outcome = changed
        }
        guard let pending = self.pending.removeValue(forKey: number) else { return }
        let now = self.world.now
        self.world.trace.recordEvent(
            at: now,
            node: pending.generated.region,
            .answered,
            detail: number,
            text: "\(number) \(outcome)"
        )
        self.countOutcome(outcome, of: pending.generated)
        self.globalEndpoint?.recordOutcome(outcome, in: pending.generated.region)
        if self.customers != nil { self.customerCallbacks.removeValue(forKey: number)?(outcome) }
        if case .wide(let wide) = pending.generated.kind {
            return self.finishMultiItemRequest(pending, operation: wide, outcome: outcome)
        }
        switch outcome {
        case .success(let response, let note):
            self.recordCompletion(of: pending, response: response, note: note)
        case .conditionFailed(let note):
            let part = RequestItem(id: number, key: pending.generated.key)
            self.recordConditionFailure(part, in: pending.generated.region, version: note)
        case .cancelled: preconditionFailure("no transaction")
        case .refused(let error):
            self.recordRejection(of: number, error: error)
            return self.retryOrFreeClient(pending, mayRetry: true)
        case .unknown(let error):
            self.recordUnknownOutcome(of: number, error: error)
            return self.retryOrFreeClient(pending, mayRetry: true)
        }
        self.retryOrFreeClient(pending, mayRetry: false)
    }

    private func countOutcome(_ outcome: RequestOutcome, of generated: GeneratedOperation) {
        switch outcome {
        case .success:
            self.counts.succeeded += 1
            self.recordRegionAvailable(generated)
        case .conditionFailed, .cancelled, .refused: break
        case .unknown: self.counts.unknown += 1
        }
    }

    /// Records that a region served a request.
    ///
    /// An MRSC region must serve both writes and strong reads, since the rest needs no other
    /// region.
    private func recordRegionAvailable(_ generated: GeneratedOperation) {
        let (region, now) = (generated.region, self.world.now)
        guard self.isStrong else { return self.servedAt[region] = now }
        switch generated.kind {
        case .put, .update, .conditionalPut: self.strongServedAt[region].write = now
        case .strongGet: self.strongServedAt[region].read = now
        case .eventualGet where self.plan.mix.strongGet == 0: self.strongServedAt[region].read = now
        case .delete, .eventualGet, .wide: return
        }
        self.servedAt[region] = min(
            self.strongServedAt[region].write,
            self.strongServedAt[region].read
        )
    }

    /// Frees the client, or retries with exponential backoff as an SDK does.
    func retryOrFreeClient(_ pending: PendingRequest, mayRetry: Bool) {
        let most = self.isRunningFinalQueries ? Self.attemptsMax : self.plan.attemptsMax
        guard mayRetry, pending.attempt < most, self.isSending || self.isRunningFinalQueries else {
            self.clients[pending.generated.region][pending.client].isBusy = false
            return
        }
        self.scheduleRetry(pending, within: .milliseconds(50) << UInt64(pending.attempt - 1))
    }

    func scheduleRetry(_ pending: PendingRequest, within pause: Nanoseconds) {
        self.retries.append(pending)
        self.scheduleEvent(.retry, request: pending.id, after: 1 + self.random.next(below: pause))
    }

    func sendRetry(_ number: UInt64) {
        guard let index = self.retries.firstIndex(where: { $0.id == number }) else { return }
        let pending = self.retries.remove(at: index)
        self.sendRequest(pending.generated, client: pending.client, attempt: pending.attempt + 1)
    }

    var waitingCount: Int { self.pending.count + self.retries.count + self.delayedWrites.count }

    /// Completes all pending requests with unknown outcomes.
    func abandonPendingRequests() {
        self.isSending = false
        self.isRunningFinalQueries = false
        self.retries = []
        self.delayedWrites = [:]
        let waiting = self.pending.keys.sorted()
        for number in waiting { self.finishRequest(number, outcome: .unknown("Abandoned")) }
    }

    /// Allocates an id for a request or another history operation.
    func nextOperationID() -> UInt64 {
        self.nextRequest += 1
        return self.nextRequest - 1
    }

    func rngChecksum() -> UInt64 { self.generator.rngChecksum() ^ self.random.next() }

    // MARK: Operators

    /// Sends an admin request to a node, and calls `done` once with the response.
    func sendAdminRequest(
        _ operation: DynamoAPI.Operation,
        at machine: SimulatedMachine,
        _ done: @escaping (OperationOutcome) -> Void
    ) {
        guard machine.isAlive else { return done(.failure(.internalServer)) }
        let number = self.nextOperationID()
        self.adminCallbacks[number] = done
        machine.requests.append(UnansweredRequest(operation, number: number))
        self.world.enqueue(.operation(operation, .client(RequestID(number))), to: machine)
    }
}
