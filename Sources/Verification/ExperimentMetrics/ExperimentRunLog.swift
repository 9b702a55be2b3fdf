public import Checkers
public import History

/// The requests, faults and replica events of a run, read from its history.
///
/// Events are added one at a time, from any number of files. ``RunMeasurements`` computes the
/// metrics.
public struct ExperimentRunLog: Sendable {
    private struct Injection {
        var id: String
        var title: String
        var fault: RecordedFault?
        var from: HistoryTime
        var until: HistoryTime?
    }

    public private(set) var attempts: [ClientAttempt] = []
    private var injections: [Injection] = []
    public private(set) var evidence: CheckerInput
    /// The changes that trigger functions received.
    public private(set) var deliveries: [TriggerDeliveryEvent] = []
    /// The API calls of writes, by the ID of the operation.
    private(set) var requests: [UInt64: WriteRequest] = [:]
    /// The service copies that made writes, by the ID of the operation.
    private(set) var callers: [UInt64: InternedString] = [:]
    /// The times at which writes were rejected because another region was writing their item.
    private(set) var rejections: [HistoryTime] = []
    /// The times at which a fault hit a request.
    private(set) var faultHits: [HistoryTime] = []
    /// The time of the last event.
    public private(set) var end: HistoryTime = 0
    /// The attempts in flight, by operation id.
    private var open: [UInt64: Int] = [:]
    /// The attempts whose client gets no response, regardless of their outcome.
    private var unacknowledged: Set<Int> = []
    /// Attempts whose client did not wait for the end.
    private var abandoned: Set<Int> = []
    /// By client: the request that its latest operation belongs to.
    private var latest: [UInt32: Int] = [:]
    private var classifier = ResponseClassifier()
    /// The one instance that all attempts with equal details share.
    private var details: [WorkKind.Details: Shared<WorkKind.Details>] = [:]

    /// Whether the requests come from the simulator, whose load is an open loop.
    let isSimulated: Bool

    public init(host: HistoryRecorderKind) {
        self.evidence = CheckerInput(host: host)
        self.isSimulated = host == .simulation
    }

    /// The first id of operations that nodes start themselves, such as TTL deletes.
    static let firstInternalID: UInt64 = 1 << 63

    public mutating func addEvent(_ event: HistoryEvent, names: HistoryStringTable)
        throws(MalformedHistoryError)
    {
        try self.evidence.addEvent(event, names: names)
        let response = self.classifier.classify(event, names: names) ?? .none
        switch event {
        case .invoke(let invocation):
            self.end = max(self.end, invocation.time)
            if invocation.id < Self.firstInternalID {
                self.beginAttempt(invocation, table: names.tableNumber(of: invocation.key))
            }
            if let request = invocation.request { self.requests[invocation.id] = request }
            if invocation.operation != .get { self.callers[invocation.id] = invocation.caller }
        case .pageRequest(let request):
            self.open[request.id] = self.attempts.count
            let kind: RequestKind = request.prefix == nil ? .scan : .page
            var attempt = ClientAttempt(start: request.time, region: request.region, kind: kind)
            attempt.work.details = self.share(
                .init(tables: [request.table.number], index: request.index)
            )
            attempt.target = .partition(request.prefix)
            attempt.caller = request.caller
            attempt.readsOneItem = request.limit == 1 && request.after == nil
            self.attempts.append(attempt)
        case .ok(let completion):
            self.completeAttempt(completion.id, outcome: response, at: completion.time)
        case .page(let page): self.completeAttempt(page.id, outcome: response, at: page.time)
        case .fail(let rejection):
            // The other parts of a transaction only report that it was cancelled.
            if let index = self.open[rejection.id],
                self.attempts[index].error.map(names.displayName) != FailedOperation.conditionFailed
            {
                self.attempts[index].error = rejection.error
            }
            self.completeAttempt(rejection.id, outcome: response, at: rejection.time)
            if names.bytes(of: rejection.error).starts(with: "ReplicatedWriteConflict".utf8) {
                self.rejections.append(rejection.time)
            }
        case .info(let info):
            if let index = self.open[info.id] { self.attempts[index].error = info.error }
            self.completeAttempt(info.id, outcome: response, at: info.time)
        case .responseDropped(let departure):
            if let index = self.open[departure.id] { self.unacknowledged.insert(index) }
        case .abandoned(let departure):
            guard let index = self.open[departure.id], self.attempts[index].end == .max else {
                break
            }
            self.attempts[index].end = departure.time
            self.abandoned.insert(index)
        case .fault(let logEvent):
            // A request fault's hit starts no outage of its own.
            guard !logEvent.isHit else { return self.faultHits.append(logEvent.time ?? self.end) }
            let (id, title) = logEvent.faultLabel(in: names)
            let start = logEvent.time ?? self.end
            self.injections.append(
                Injection(id: id, title: title, fault: logEvent.injected, from: start)
            )
        case .heal(let logEvent):
            let id = logEvent.faultLabel(in: names).id
            let index = self.injections.lastIndex { $0.id == id && $0.until == nil }
            if let index { self.injections[index].until = logEvent.time ?? self.end }
        case .apply(let application): self.end = max(self.end, application.time ?? 0)
        case .delivery(let delivery):
            self.end = max(self.end, delivery.time)
            self.deliveries.append(delivery)
        case .regions(let change): self.renameRemovedRegions(after: change)
        case .row, .table, .disassociate, .replicaDeletion, .final, .settled, .note: break
        }
    }

    /// Keeps earlier faults with a removed region, whose name another region may take.
    private mutating func renameRemovedRegions(after change: RegionListChange) {
        for index in self.injections.indices where self.injections[index].from <= change.time {
            self.injections[index].fault?.renameRemovedRegions(in: change.regions)
        }
    }

    /// Returns the recorded faults.
    ///
    /// The titles of earlier releases are resolved against the nodes of the apply logs.
    public func outages(names: HistoryStringTable) -> [Outage] {
        let hasTitles = self.injections.contains { $0.fault == nil }
        let cluster = hasTitles ? self.applyingNodes(names: names) : []
        return self.injections.map {
            let fault = $0.fault ?? RecordedFault(releasedTitle: $0.title, in: cluster)
            return Outage(name: $0.id, text: $0.title, fault: fault, from: $0.from, until: $0.until)
        }
    }

    /// Returns each region with those of its nodes that applied a write.
    func applyingNodes(names: HistoryStringTable) -> [RecordedFault.Region] {
        var nodes = [Set<InternedNode>](repeating: [], count: names.regions.count)
        for record in self.evidence.applied { nodes[Int(record.region)].insert(record.node) }
        return zip(names.regions, nodes).map { region, nodes in
            RecordedFault.Region(name: region, nodes: nodes.map { names.displayName($0) }.sorted())
        }
    }

    /// The operations of a batch, or of a transaction, are one request.
    private mutating func beginAttempt(_ invocation: OperationInvocation, table: UInt32) {
        if let known = self.latest[invocation.client], self.attempts[known].end == .max,
            self.attempts[known].start == invocation.time
        {
            self.open[invocation.id] = known
            self.attempts[known].readsOneItem = false
            self.attempts[known].isBatch = self.attempts[known].kind != .transaction
            var details = self.attempts[known].work.details?.value ?? .init()
            if !details.tables.contains(table) {
                details.tables = (details.tables + [table]).sorted()
                self.attempts[known].work.details = self.share(details)
            }
            if invocation.operation != .get { self.attempts[known].work.isRead = false }
            return
        }
        let isPart = invocation.transaction != nil
        self.latest[invocation.client] = self.attempts.count
        self.open[invocation.id] = self.attempts.count
        var attempt = ClientAttempt(
            start: invocation.time,
            region: invocation.region,
            kind: isPart ? .transaction : RequestKind(invocation.operation)
        )
        attempt.work.isRead = invocation.operation == .get
        (attempt.target, attempt.readsOneItem) = (.item(invocation.key), attempt.kind == .getItem)
        attempt.caller = invocation.caller
        var details = WorkKind.Details(tables: [table])
        if let call = invocation.request {
            (details.api, details.update) = (call.api, call.update)
            (details.condition, details.attributes) = (call.condition, call.attributes)
        }
        attempt.work.details = self.share(details)
        self.attempts.append(attempt)
    }

    private mutating func share(_ details: WorkKind.Details) -> Shared<WorkKind.Details> {
        if let known = self.details[details] { return known }
        let shared = Shared(details)
        self.details[details] = shared
        return shared
    }

    /// Completes an operation, giving its request the worst outcome of all its operations.
    private mutating func completeAttempt(
        _ id: UInt64,
        outcome response: ClientAttempt.Outcome,
        at time: HistoryTime
    ) {
        self.end = max(self.end, time)
        guard let index = self.open[id], !self.unacknowledged.contains(index) else { return }
        self.open[id] = nil
        guard !self.abandoned.contains(index) else { return }
        let isFirst = self.attempts[index].end == .max
        self.attempts[index].end = time
        if isFirst || response.rawValue > self.attempts[index].outcome.rawValue {
            self.attempts[index].outcome = response
        }
    }
}
