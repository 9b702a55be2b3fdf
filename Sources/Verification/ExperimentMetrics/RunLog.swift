public import Checkers
public import History

/// Something that was broken, from when to when.
public struct Outage: Equatable, Sendable {
    /// Such as `f1`.
    public var name: String
    public var text: String
    public var from: HistoryTime
    /// Nil while it is in force.
    public var until: HistoryTime?

    public init(name: String, text: String, from: HistoryTime, until: HistoryTime? = nil) {
        self.name = name
        self.text = text
        self.from = from
        self.until = until
    }
}

/// What happened to a cluster and its clients, read from a history event by event.
///
/// Takes events one at a time, from as many files as the history has; ``Measures`` says what they
/// mean.
public struct RunLog: Sendable {
    public private(set) var attempts: [Attempt] = []
    public private(set) var outages: [Outage] = []
    public private(set) var evidence: Evidence
    /// What functions of triggers took.
    public private(set) var deliveries: [Delivery] = []
    /// The API calls of writes, by the ID of the operation.
    private(set) var requests: [UInt64: WriteRequest] = [:]
    /// When writes were refused because another region was writing their item.
    private(set) var refusals: [HistoryTime] = []
    /// The time of the last event.
    public private(set) var end: HistoryTime = 0
    /// Attempts under way, by the ids of their operations.
    private var open: [UInt64: Int] = [:]
    /// Attempts whose client is told nothing, whatever becomes of them.
    private var unheard: Set<Int> = []
    /// Attempts whose client did not wait for the end.
    private var abandoned: Set<Int> = []
    /// By client: the request that its latest operation belongs to.
    private var latest: [UInt32: Int] = [:]
    private var judge = AnswerJudge()

    /// Whether the requests come from the simulator, whose load is an open loop.
    let isSimulated: Bool

    public init(host: HistoryHost) {
        self.evidence = Evidence(host: host)
        self.isSimulated = host == .simulation
    }

    /// Nodes number from here on what no client asks for, such as deletions by time to live.
    private static let firstOfNodes: UInt64 = 1 << 63

    public mutating func add(_ event: HistoryEvent, _ names: HistoryNames) throws(EvidenceError) {
        try self.evidence.add(event, names)
        let answer = self.judge.take(event, names) ?? .none
        switch event {
        case .invoke(let invocation):
            self.end = max(self.end, invocation.time)
            if invocation.id < Self.firstOfNodes { self.begin(invocation) }
            if let request = invocation.request { self.requests[invocation.id] = request }
        case .ask(let request):
            self.open[request.id] = self.attempts.count
            let kind: RequestKind = request.prefix == nil ? .scan : .page
            var attempt = Attempt(start: request.time, region: request.region, kind: kind)
            if request.limit == 1, request.after == nil {
                // The top bit separates these numbers from those of keys.
                attempt.target = 1 << 63 | UInt64(request.prefix?.number ?? request.table.number)
            }
            self.attempts.append(attempt)
        case .ok(let completion): self.close(completion.id, answer, at: completion.time)
        case .page(let page): self.close(page.id, answer, at: page.time)
        case .fail(let refusal):
            self.close(refusal.id, answer, at: refusal.time)
            if names.bytes(of: refusal.error).starts(with: "ReplicatedWriteConflict".utf8) {
                self.refusals.append(refusal.time)
            }
        case .info(let doubt): self.close(doubt.id, answer, at: doubt.time)
        case .unheard(let departure):
            if let index = self.open[departure.id] { self.unheard.insert(index) }
        case .left(let departure):
            guard let index = self.open[departure.id], self.attempts[index].end == .max else {
                break
            }
            self.attempts[index].end = departure.time
            self.abandoned.insert(index)
        case .fault(let remark):
            let (name, text) = Self.title(remark, names)
            // A request fault's hit, `f1 throttle REGION PutItem: …`, starts no outage of its own.
            guard self.isSimulated || name == text || !name.contains(" ") else { break }
            self.outages.append(Outage(name: name, text: text, from: remark.time ?? self.end))
        case .heal(let remark):
            let (name, _) = Self.title(remark, names)
            let index = self.outages.lastIndex { $0.name == name && $0.until == nil }
            if let index { self.outages[index].until = remark.time ?? self.end }
        case .apply(let application): self.end = max(self.end, application.time ?? 0)
        case .delivery(let delivery):
            self.end = max(self.end, delivery.time)
            self.deliveries.append(delivery)
        case .row, .table, .disassociate, .final, .settled, .note: break
        }
    }

    /// `f1: partition us-east-1 ⇄ eu-west-1`.
    private static func title(_ remark: Remark, _ names: HistoryNames) -> (String, String) {
        let text = names.display(remark.text)
        guard let colon = text.firstIndex(of: ":") else { return (text, text) }
        return (
            String(text[..<colon]), String(text[text.index(after: colon)...].drop { $0 == " " })
        )
    }

    /// The operations of a batch, or of a transaction, are one request.
    private mutating func begin(_ invocation: Invocation) {
        if let known = self.latest[invocation.client], self.attempts[known].end == .max,
            self.attempts[known].start == invocation.time
        {
            self.open[invocation.id] = known
            self.attempts[known].target = nil
            if invocation.operation != .get { self.attempts[known].isRead = false }
            return
        }
        let isPart = invocation.transaction != nil
        self.latest[invocation.client] = self.attempts.count
        self.open[invocation.id] = self.attempts.count
        var attempt = Attempt(
            start: invocation.time,
            region: invocation.region,
            kind: isPart ? .transaction : RequestKind(invocation.operation)
        )
        attempt.isRead = invocation.operation == .get
        if attempt.kind == .getItem { attempt.target = UInt64(invocation.key.number) }
        self.attempts.append(attempt)
    }

    /// A request is as well as the worst of its operations.
    private mutating func close(_ id: UInt64, _ answer: Attempt.Answer, at time: HistoryTime) {
        self.end = max(self.end, time)
        guard let index = self.open[id], !self.unheard.contains(index) else { return }
        self.open[id] = nil
        guard !self.abandoned.contains(index) else { return }
        let isFirst = self.attempts[index].end == .max
        self.attempts[index].end = time
        if isFirst || answer.rawValue > self.attempts[index].answer.rawValue {
            self.attempts[index].answer = answer
        }
    }
}
