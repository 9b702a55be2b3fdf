import DynamoAPI
import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

/// The clients of every region, the gateway they go through, and what they were told.
///
/// An open loop: operations come at their rate, whatever became of those before. Each region has so
/// many clients that ask one thing at a time; when all are waiting, an operation is dropped and
/// counted, as a client program with a bounded pool does. The gateway sends a request to the
/// region's nodes in turn, leaves out those that do not answer its checks, and never sends a
/// request twice.
final class Clients {
    private struct Client {
        var number: UInt32
        var isBusy = false
    }

    /// A request in flight; a class, because an operation is expensive to copy.
    final class Pending {
        let id: UInt64
        let client: Int
        let drawn: DrawnOperation
        let attempt: Int
        let operation: DynamoAPI.Operation
        /// The items of a batch.
        let parts: [Part]

        init(
            id: UInt64,
            client: Int,
            drawn: DrawnOperation,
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
        func continued(with rest: WideOperation, attempt: Int) -> Pending {
            var drawn = self.drawn
            drawn.kind = .wide(rest)
            return Pending(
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
        var asked: UInt64 = 0
        var succeeded: UInt64 = 0
        var throttled: UInt64 = 0
        /// Writes to a strong table that met another region's.
        var conflicts: UInt64 = 0
        var unknown: UInt64 = 0
        var dropped: UInt64 = 0
    }

    static let conflict = "ReplicatedWriteConflictException"

    let world: World
    let plan: WorkloadPlan
    let forms: RequestForms
    @exclusivity(unchecked) var source: WorkloadSource
    @exclusivity(unchecked) private var random: SplitMix64
    @exclusivity(unchecked) private var clients: [[Client]]
    @exclusivity(unchecked) private(set) var pending: [UInt64: Pending] = [:]
    /// Requests by deadline: all have the same patience, so the oldest is due first.
    @exclusivity(unchecked) private var deadlines: [(at: Instant, id: UInt64)] = []
    @exclusivity(unchecked) private var deadlineHead = 0
    /// Requests that are asked again after a pause.
    private var retries: [Pending] = []
    @exclusivity(unchecked) private var nextRequest: UInt64 = 1
    /// What each region's clients saw last of a key.
    @exclusivity(unchecked) var seen: [[WriteName?]]
    /// Who waits for the answer to what an operator asked for.
    @exclusivity(unchecked) private var orders: [UInt64: (Answer) -> Void] = [:]
    @exclusivity(unchecked) private(set) var counts = Counts()
    /// What was asked and answered, unless nobody wants to know.
    @exclusivity(unchecked) var history: History?
    private let keyNames: [KeyName]
    @exclusivity(unchecked) private(set) var isAsking = false
    @exclusivity(unchecked) private var beganAt: Instant?
    /// All is healed and at rest: every query must be answered.
    @exclusivity(unchecked) var isSurveying = false
    /// Something no client may ever be told.
    @exclusivity(unchecked) private(set) var outrages: [String] = []
    /// A fault takes some region its permission.
    var mayBeDenied = false
    /// How each region's endpoint fails; nil where it is well.
    @exclusivity(unchecked) var endpoints: [EndpointTrouble?]
    /// The table is a strong one.
    @exclusivity(unchecked) var isStrong = false
    /// Regions that may have left it.
    @exclusivity(unchecked) var leaving: [Int] = []
    /// Takes those requests that go through a cache.
    @exclusivity(unchecked) var detour: ((Pending) -> Bool)?
    /// Nil where clients ask regions themselves.
    @exclusivity(unchecked) var routes: RouteStage?
    /// Nil until a request fault begins.
    @exclusivity(unchecked) var rules: RequestRules?
    /// Requests that a slow endpoint is delaying.
    @exclusivity(unchecked) var delayed: Set<UInt64> = []
    /// Writes that an endpoint will deliver although their clients get no response, by number.
    var lateWrites: [UInt64: LateWrite] = [:]
    /// When each region last served a request, for liveness.
    @exclusivity(unchecked) private(set) var servedAt: [Instant]
    /// When each last served either by the log of a strong table.
    @exclusivity(unchecked) private var sharedAt: [(write: Instant, read: Instant)]
    /// The second at which what a write leaves expires, by the write's number.
    @exclusivity(unchecked) private(set) var expiries: [UInt64: Int] = [:]

    init(_ world: World, _ plan: WorkloadPlan, seed: UInt64, history: consuming History?) {
        self.world = world
        self.plan = plan
        self.forms = RequestForms(keys: plan.keys, padding: plan.padding, plan.table)
        self.source = WorkloadSource(plan, seed: seed)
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
        self.endpoints = [EndpointTrouble?](repeating: nil, count: regions)
        var history = history
        let forms = self.forms
        self.keyNames = (0..<plan.keys).map { key in
            history?.names.key(forms.historyKey(key), table: RequestForms.tableBytes)
                ?? KeyName(UInt32(key))
        }
        self.history = history
    }

    func keyName(_ number: Int) -> KeyName { self.keyNames[number] }

    /// The client's number in the history.
    func number(of pending: Pending) -> UInt32 {
        self.clients[pending.drawn.region][pending.client].number
    }

    // MARK: Asking

    func start() {
        self.beganAt = self.beganAt ?? self.world.now
        self.isAsking = true
        self.planArrival()
    }

    func stop() { self.isAsking = false }

    private func planArrival() {
        guard self.isAsking, !self.source.isExhausted else { return }
        self.world.agenda.plan(.arrival, 0, at: self.world.now + self.source.pause())
    }

    /// The time for the next operation of the open loop has come.
    func arrival() {
        guard self.isAsking else { return }
        if var drawn = self.source.next() {
            let time = self.world.now.since(self.beganAt ?? self.world.now)
            drawn.region = self.plan.asked(by: drawn.region, after: time)
            if let region = self.routes.map({ $0.region(for: drawn) }) ?? drawn.region {
                drawn.region = region
                self.offer(drawn)
            }
        }
        self.planArrival()
    }

    /// A read out of turn, and of a strong table a write, to learn whether a region serves.
    func read(in region: Int) {
        var drawn = self.plan.read(in: region)
        // Strong reads of its own would be all the evidence in a history that has no others.
        if self.isStrong { drawn.kind = self.plan.mix.strongGet > 0 ? .strongGet : .eventualGet }
        for kind in self.isStrong ? [drawn.kind, .put] : [drawn.kind] {
            drawn.kind = kind
            self.offer(drawn)
        }
    }

    private func offer(_ drawn: DrawnOperation) {
        guard let free = self.clients[drawn.region].firstIndex(where: { !$0.isBusy }) else {
            self.counts.dropped += 1
            return
        }
        self.clients[drawn.region][free].isBusy = true
        self.ask(drawn, client: free, attempt: 1)
    }

    func ask(_ drawn: DrawnOperation, client: Int, attempt: Int) {
        let id = self.takeNumber()
        self.counts.asked += 1
        let pending = self.request(drawn, id: id, client: client, attempt: attempt)
        self.pending[id] = pending
        self.world.trace.note(
            self.world.now,
            drawn.region,
            .asked,
            id,
            text: "\(id) \(drawn.kind) k\(drawn.key) by client \(self.number(of: pending))"
        )
        let deadline = self.world.now + self.plan.timeout
        if self.deadlineHead == self.deadlines.count {
            self.world.agenda.plan(.deadline, 0, at: deadline)
        }
        self.deadlines.append((deadline, id))
        let way = self.plan.wayMax > 0 ? self.random.below(self.plan.wayMax) : 0
        guard way > 0 else { return self.dispatch(id) }
        self.schedule(.request, id, after: way)
    }

    /// Entries of the agenda carry 32 bits.
    func schedule(_ kind: Agenda.Kind, _ id: UInt64, after span: Nanoseconds) {
        self.world.agenda.plan(kind, Int(id & 0xFFFF_FFFF), at: self.world.now + span)
    }

    private func request(
        _ drawn: DrawnOperation,
        id: UInt64,
        client: Int,
        attempt: Int
    ) -> Pending {
        if case .wide(let wide) = drawn.kind {
            return self.wideRequest(wide, drawn, id: id, client: client, attempt: attempt)
        }
        let write = drawn.kind.isGet && !drawn.isStatement ? [] : RequestForms.writeName(id)
        var condition = WriteCondition.none
        let operation: DynamoAPI.Operation
        let attributes = self.attributes(of: id, isUpdate: drawn.kind == .update)
        switch drawn.kind {
        case _ where drawn.isStatement:
            (operation, condition) = self.forms.statement(drawn, write, attributes)
        case .put: operation = .write(self.forms.put(drawn.key, write, attributes))
        case .update: operation = .write(self.forms.update(drawn.key, write, attributes))
        case .conditionalPut:
            let previous = drawn.wantsAbsence ? nil : self.seen[drawn.region][drawn.key]
            condition = previous.map { .previous($0) } ?? .exists(false)
            let text = previous.map { self.text(of: $0) }
            operation = .write(self.forms.put(drawn.key, write, attributes).demanding(text))
        case .delete: operation = .write(self.forms.delete(drawn.key))
        case .strongGet: operation = .getItem(self.forms.get(drawn.key, isConsistent: true))
        case .eventualGet: operation = .getItem(self.forms.get(drawn.key, isConsistent: false))
        case .wide: preconditionFailure("asked for otherwise")
        }
        let pending = Pending(
            id: id,
            client: client,
            drawn: drawn,
            attempt: attempt,
            operation: self.history == nil ? operation : operation.tellingVersions()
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

    /// What a write sets for indexes and the time to live.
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
        self.history?.names.bytes(of: write) ?? RequestForms.writeName(UInt64(write.number))
    }

    // MARK: Gateway

    /// The process that had requests died: nobody knows what became of them.
    func lost(_ machine: Machine) {
        let requests = machine.requests
        machine.requests = []
        for number in requests {
            if let done = self.orders.removeValue(forKey: number) {
                done(.failure(.internalServer))
            } else {
                self.finish(number, .unknown("ConnectionLost"))
            }
        }
    }

    // MARK: Outcomes

    enum Outcome {
        case success(OperationResponse, VersionNote?)
        case conditionFailed(VersionNote?)
        case refused(String)
        case unknown(String)
        /// A transaction, with a reason for each action.
        case cancelled([CancellationReason])
    }

    func answered(_ id: RequestID, by machine: Machine, _ answer: Answer) {
        let number = id.number
        if let place = machine.requests.firstIndex(of: number) {
            machine.requests.remove(at: place)
        }
        if !self.orders.isEmpty, let done = self.orders.removeValue(forKey: number) {
            return done(answer)
        }
        self.answered(number, answer)
    }

    func answered(_ number: UInt64, _ answer: Answer) {
        switch answer {
        case .success(let response, let note): self.finish(number, .success(response, note))
        case .failure(let error):
            // A client that has gone is told nothing.
            guard let pending = self.pending[number] else { return }
            self.finish(number, self.outcome(of: error, to: pending))
        case .relayed, .notLeader: self.finish(number, .unknown("InternalServerError"))
        }
    }

    private func outcome(of error: ServiceError, to pending: Pending) -> Outcome {
        if error.throttling != nil { self.counts.throttled += 1 }
        // An index that comes and goes may be refused.
        if pending.drawn.kind.readsPassingIndex, error.kind.status == 400 {
            return .refused("\(error.kind)")
        }
        switch error.kind {
        case .conditionalCheckFailed: return .conditionFailed(error.note)
        case .duplicateItem where pending.drawn.isStatement: return .conditionFailed(error.note)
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
                self.outrage("a request to an active table was rejected: \(error.message)")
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
            self.outrage("a valid request was rejected: \(error.kind): \(error.message)")
            return .refused("\(error.kind)")
        }
    }

    func outrage(_ text: String) {
        if self.outrages.count < 10 { self.outrages.append(text) }
    }

    /// A time-out, looked at in the order of the requests.
    func deadlineDue() {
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
            self.world.agenda.plan(.deadline, 0, at: self.deadlines[self.deadlineHead].at)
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
        self.world.trace.note(
            now,
            pending.drawn.region,
            .answered,
            number,
            text: "\(number) \(outcome)"
        )
        self.count(outcome, of: pending.drawn)
        if case .wide(let wide) = pending.drawn.kind {
            return self.finish(pending, wide, outcome)
        }
        switch outcome {
        case .success(let response, let note): self.succeeded(pending, response, note)
        case .conditionFailed(let note):
            let part = Part(id: number, key: pending.drawn.key)
            self.conditionFailed(part, in: pending.drawn.region, note)
        case .cancelled: preconditionFailure("no transaction")
        case .refused(let error):
            self.recordRefusal(of: number, error)
            return self.release(pending, mayRetry: true)
        case .unknown(let error):
            self.recordDoubt(of: number, error)
            return self.release(pending, mayRetry: true)
        }
        self.release(pending, mayRetry: false)
    }

    private func count(_ outcome: Outcome, of drawn: DrawnOperation) {
        switch outcome {
        case .success:
            self.counts.succeeded += 1
            self.served(drawn)
        case .conditionFailed, .cancelled, .refused: break
        case .unknown: self.counts.unknown += 1
        }
    }

    /// A region of a strong table serves if it writes and reads strongly; the rest it does alone.
    private func served(_ drawn: DrawnOperation) {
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

    /// The client is free, or tries again as an SDK does: after a pause that doubles.
    func release(_ pending: Pending, mayRetry: Bool) {
        let most = self.isSurveying ? Self.attemptsMax : self.plan.attemptsMax
        guard mayRetry, pending.attempt < most, self.isAsking || self.isSurveying else {
            self.clients[pending.drawn.region][pending.client].isBusy = false
            return
        }
        self.askLater(pending, within: .milliseconds(50) << UInt64(pending.attempt - 1))
    }

    func askLater(_ pending: Pending, within pause: Nanoseconds) {
        self.retries.append(pending)
        self.schedule(.retry, pending.id, after: 1 + self.random.below(pause))
    }

    func retryDue(_ number: UInt64) {
        guard let place = self.retries.firstIndex(where: { $0.id == number }) else { return }
        let pending = self.retries.remove(at: place)
        self.ask(pending.drawn, client: pending.client, attempt: pending.attempt + 1)
    }

    var waitingCount: Int { self.pending.count + self.retries.count + self.lateWrites.count }

    /// Whatever still waits stays open for ever.
    func abandonAll() {
        self.isAsking = false
        self.isSurveying = false
        self.retries = []
        self.lateWrites = [:]
        let waiting = self.pending.keys.sorted()
        for number in waiting { self.finish(number, .unknown("Abandoned")) }
    }

    /// A number for something that is no client's request and stands in the history.
    func takeNumber() -> UInt64 {
        self.nextRequest += 1
        return self.nextRequest - 1
    }

    func unseed() -> UInt64 { self.source.unseed() ^ self.random.next() }

    // MARK: History

    private func succeeded(
        _ pending: Pending,
        _ response: OperationResponse,
        _ note: VersionNote?
    ) {
        guard self.history != nil else { return }
        var completion = Completion(id: pending.id, time: self.world.now.nanoseconds)
        completion.stamp = note?.stamp.map { HistoryStamp($0) }
        if pending.drawn.kind.isGet {
            if case .getItem(let answer) = response {
                completion.write = self.observed(answer.item?.writeID)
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

    func conditionFailed(_ part: Part, in region: Int, _ note: VersionNote?) {
        guard self.history != nil else { return }
        let previous = note.map { self.observed($0.previousWrite) }
        if let previous { self.seen[region][part.key] = previous.name }
        self.recordRefusal(of: part.id, Refusal.conditionFailed, saw: previous ?? .unknown)
    }

    // MARK: Operators

    /// Asks on behalf of whoever sets the cluster up; `done` hears the answer once.
    func administer(
        _ operation: DynamoAPI.Operation,
        at machine: Machine,
        _ done: @escaping (Answer) -> Void
    ) {
        guard machine.isAlive else { return done(.failure(.internalServer)) }
        let number = self.takeNumber()
        self.orders[number] = done
        machine.requests.append(number)
        self.world.put(.operation(operation, .client(RequestID(number))), to: machine)
    }
}

extension DrawnOperation.Kind {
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
