import History
import JSON
import Primitives
import Simulation

/// How a run came to a failure: what clients did, where versions went, which messages brought
/// them, and which faults stood between.
struct VerdictPath {
    struct Step {
        var at: UInt64
        var text: String
        var node: Int?
    }

    let failure: Failure
    let history: History
    let footage: Footage
    let names: [String]
    let regionOfNode: [Int]
    private let testimony: Testimony
    let clues: Clues
    /// When the check broke.
    let at: UInt64
    /// When it is worth to begin watching.
    private(set) var opensAt: UInt64 = 0
    private(set) var steps: [Step] = []

    private static let applicationsMax = 18
    private static let messagesMax = 10
    private static let requestsMax = 10
    /// What else happened before is told for so long; without a step for so much longer.
    private static let before: Nanoseconds = .seconds(3)

    init(_ failure: Failure, _ history: History, _ footage: Footage, _ plan: ClusterPlan) {
        self.failure = failure
        self.history = history
        self.footage = footage
        self.names = plan.nodeNames
        self.regionOfNode = plan.regionOfNode
        self.testimony = Testimony(failure.text, since: Self.start(of: history))
        self.clues = Clues(
            failure.text,
            summary: self.testimony.summary,
            history,
            nodes: self.names
        )
        let end = footage.end.nanoseconds
        let found = failure.at.nanoseconds
        self.at = min(end, found > 0 ? found : self.testimony.end ?? end)
        self.addStatements()
        self.addVersions()
        self.opensAt = self.steps.map(\.at).min() ?? self.at - min(self.at, Self.before)
        let since = self.opensAt - min(self.opensAt, Self.before)
        self.addIncidents(since: since)
        self.addLacks()
        self.addFaults(since: since)
        self.steps.sort { $0.at < $1.at }
        self.add(self.at, "violation: \(self.testimony.summary)")
    }

    var json: JSONValue {
        [
            "at": FilmTime.json(self.at), "text": .string(self.testimony.summary),
            "path": .array(
                self.steps.map { step in
                    [
                        "at": FilmTime.json(step.at), "text": .string(step.text),
                        "node": step.node.map { .integer($0) } ?? .null,
                    ]
                }
            ),
        ]
    }

    /// The first thing that anybody did, from which counterexamples count.
    private static func start(of history: History) -> HistoryTime {
        for event in history.events {
            switch event {
            case .invoke(let invocation): return invocation.time
            case .ask(let page): return page.time
            case .apply(let record): if let time = record.time { return time }
            default: continue
            }
        }
        return 0
    }

    mutating func add(_ at: UInt64, _ text: String, node: Int? = nil) {
        self.steps.append(Step(at: min(at, self.at), text: text, node: node))
    }

    // MARK: What was asked

    private mutating func addStatements() {
        for statement in self.testimony.statements {
            // A replica's line names it, and stands where the version is told of.
            let node = self.names.firstIndex { statement.text.hasPrefix($0 + " ") }
            self.add(statement.at ?? self.at, statement.text, node: node)
        }
        let speaks = self.testimony.statements.contains { $0.at != nil }
        if !speaks, self.clues.speaksOfItems { self.addRequests() }
    }

    /// What clients last asked for of the items that the failure names.
    private mutating func addRequests() {
        var found: [Step] = []
        for case .invoke(let invocation) in self.history.events
        where invocation.time <= self.at && self.concerns(invocation) {
            let names = self.history.names
            let client =
                invocation.client < Footage.firstSweeper
                ? "client \(invocation.client)" : "time to live"
            let write = invocation.write.map { " \(names.display($0))" } ?? ""
            found.append(
                Step(
                    at: invocation.time,
                    text: "\(names.display(region: invocation.region)) \(client): "
                        + "\(invocation.operation.rawValue)\(write) at "
                        + names.display(invocation.key)
                )
            )
        }
        self.steps += found.suffix(Self.requestsMax)
    }

    private func concerns(_ invocation: Invocation) -> Bool {
        guard invocation.operation.isWrite, let write = invocation.write else { return false }
        return self.clues.writes.isEmpty
            ? self.clues.keys.contains(invocation.key) : self.clues.writes.contains(write)
    }

    // MARK: Where versions went

    private mutating func addVersions() {
        guard self.clues.speaksOfItems else { return }
        let stamps = self.stamps
        var records: [Application] = []
        var told: Set<[UInt64]> = []
        for case .apply(let record) in self.history.events
        where stamps.contains(record.stamp) && record.time ?? 0 <= self.at
            && (self.clues.keys.isEmpty || self.clues.keys.contains(record.key))
        {
            let node = UInt64(record.node.number)
            let version = [record.stamp.time, UInt64(record.stamp.region), node]
            if told.insert(version).inserted { records.append(record) }
        }
        self.addMissing(Set(records.map(\.stamp)))
        let trail = VersionTrail(
            records: records,
            footage: self.footage,
            history: self.history,
            names: self.names,
            regionOfNode: self.regionOfNode
        )
        let shown = trail.applications(most: Self.applicationsMax)
        self.steps += shown.map { trail.step($0) }
        self.steps += trail.messages(that: shown, until: self.at, most: Self.messagesMax)
    }

    /// Writes that were acknowledged while no replica had them: the mistake itself.
    private mutating func addMissing(_ held: Set<HistoryStamp>) {
        var asked: [UInt64: WriteName] = [:]
        for event in self.history.events {
            switch event {
            case .invoke(let invocation) where self.clues.writes.contains(invocation.write):
                asked[invocation.id] = invocation.write
            case .ok(let done) where done.time <= self.at:
                guard let write = asked[done.id], let stamp = done.stamp, !held.contains(stamp)
                else { continue }
                let name = self.history.names.display(write)
                self.add(done.time, "\(name) is acknowledged before any replica has it")
            default: continue
            }
        }
    }

    /// Of the versions that the failure names; where it names only keys, of their last ones.
    private var stamps: Set<HistoryStamp> {
        var stamps = self.clues.stamps
        var asked: Set<UInt64> = []
        for event in self.history.events {
            switch event {
            case .invoke(let invocation) where self.clues.writes.contains(invocation.write):
                asked.insert(invocation.id)
            case .ok(let done) where asked.contains(done.id):
                if let stamp = done.stamp { stamps.insert(stamp) }
            case .apply(let record) where self.clues.writes.contains(record.write.name):
                stamps.insert(record.stamp)
            default: break
            }
        }
        guard stamps.isEmpty else { return stamps }
        var last: [HistoryStamp] = []
        for case .apply(let record) in self.history.events
        where self.clues.keys.contains(record.key) && !last.contains(record.stamp) {
            last.append(record.stamp)
            if last.count > 3 { last.removeFirst() }
        }
        return Set(last)
    }
}

extension Set<WriteName> {
    fileprivate func contains(_ write: WriteName?) -> Bool {
        write.map { self.contains($0) } ?? false
    }
}
