import AWSProtocols
import JSON
import Primitives

/// An experiment from its start until nothing of it is in force any more.
///
/// ```
/// initiating ─▶ running ─▶ completed
///      └──────────┴─▶ stopping ─▶ stopped, failed, cancelled
/// ```
struct Experiment: Sendable {
    struct State: Sendable {
        var status: Status
        var reason: String
        /// Of a failure: what went wrong, and with which target or action.
        var error: (code: String, location: String)?
    }

    let id: String
    let template: Template
    /// How long a minute of the template takes.
    private let minute: Nanoseconds
    /// Targets are resolved, and nothing is done to them.
    private let skipsAll: Bool
    private(set) var state = State(status: .initiating, reason: "Experiment is initiating.")
    /// What it becomes when it has stopped.
    private var ending: State?
    private var endedAt: WallTime?
    private var runs: [ActionRun]
    /// What the targets stand for; nil until that is known.
    private(set) var resolved: [(target: Target, resource: String)]?
    /// For its host to take.
    var effects: [Effect] = []

    init(id: String, _ template: Template, minute: Nanoseconds, skipsAll: Bool) {
        self.id = id
        self.template = template
        self.minute = minute
        self.skipsAll = skipsAll
        self.runs = template.actions.map(ActionRun.init)
        let withTables = template.targets.contains(where: \.isOfTables)
        self.effects = [.survey(experiment: id, withTables: withTables)]
    }

    // MARK: Targets

    private static let emptySet = "Target resolution returned empty set. "

    /// Resolves all targets, once: nothing is broken of an experiment that cannot be run whole.
    mutating func resolve(in inventory: Inventory, _ random: inout SplitMix64, at now: WallTime) {
        guard self.state.status == .initiating, self.resolved == nil else { return }
        let targets = self.template.targets.map { ($0, $0.resolve(in: inventory, &random)) }
        self.resolved = targets.flatMap { target, resolution -> [(Target, String)] in
            guard case .found(let names) = resolution else { return [] }
            return names.map { (target, $0) }
        }
        for index in self.runs.indices {
            let action = self.runs[index].action
            var isFatal = !self.template.skipsEmptyTargets
            switch targets.first(where: { $0.0.name == action.target })?.1 ?? .found([]) {
            case .found(let names): self.runs[index].plan(for: names, in: inventory)
            case .empty(let reason): self.runs[index].work = .nothing(reason)
            case .missing(let reason):
                self.runs[index].work = .nothing(reason)
                isFatal = true
            }
            guard isFatal, case .nothing(let reason) = self.runs[index].work else { continue }
            let place = action.target ?? action.name
            return self.fail(Self.emptySet + reason, "EmptyTarget", in: place, at: now)
        }
    }

    // MARK: Time

    /// Does what is due; `alarms` are states by ARN, without those that are not there.
    mutating func advance(to now: WallTime, alarms: [String: String]) {
        if self.state.status == .initiating, self.resolved != nil { self.begin(alarms, at: now) }
        guard self.state.status == .running else { return }
        if let arn = self.template.stopAlarms.first(where: { alarms[$0] == "ALARM" }) {
            self.tell("stopped by the alarm \(ARNParts(arn)?.name ?? arn)")
            return self.stop(Finding.halted, at: now)
        }
        // Without its guard it must not go on.
        if let arn = self.template.stopAlarms.first(where: { alarms[$0] == nil }) {
            return self.failCondition("The alarm \(arn) was deleted.", at: now)
        }
        // What ends at once lets others start at once.
        while self.state.status == .running,
            let index = self.runs.indices.first(where: { self.isDue($0, at: now) })
        {
            self.step(index, alarms, at: now)
        }
        self.conclude(at: now)
    }

    private mutating func begin(_ alarms: [String: String], at now: WallTime) {
        let unwell = self.template.stopAlarms.filter { alarms[$0] != "OK" }
        guard unwell.isEmpty else {
            let list = unwell.joined(separator: ", ")
            return self.failCondition(
                "The following alarms were not in state OK: [\(list)]",
                at: now
            )
        }
        self.state = State(status: .running, reason: "Experiment is running.")
        self.tell("running: \(self.template.description)")
    }

    private func length(of run: ActionRun) -> Nanoseconds { run.action.seconds * self.minute / 60 }

    private func isDue(_ index: Int, at now: WallTime) -> Bool {
        let run = self.runs[index]
        if run.status == .running, run.work == .wait, let start = run.startedAt {
            return start.nanoseconds + self.length(of: run) <= now.nanoseconds
        }
        return run.status == .pending
            && !self.runs.contains {
                run.action.startAfter.contains($0.action.name) && !$0.status.isFinal
            }
    }

    private mutating func step(_ index: Int, _ alarms: [String: String], at now: WallTime) {
        let run = self.runs[index]
        if run.status == .running { return self.complete(index, at: now) }
        switch run.work {
        case .nothing(let reason):
            self.runs[index].become(.skipped, Self.emptySet + reason, at: now)
            self.tell("\(run.action.name) is skipped: \(reason)")
        case _ where self.skipsAll:
            self.runs[index].become(
                .skipped,
                "Action was skipped: actionsMode is skip-all.",
                at: now
            )
        case .wait: self.runs[index].become(.running, "Action is running.", at: now)
        case .disrupt(let disruption):
            self.runs[index].become(.initiating, "Action is initiating.", at: now)
            self.effects.append(.inject(self.id(index), disruption, lasts: self.length(of: run)))
        case .assertAlarms(let arns, let states):
            guard let odd = arns.first(where: { !states.contains(alarms[$0] ?? "") }) else {
                return self.complete(index, at: now)
            }
            guard let state = alarms[odd] else {
                return self.fail(index, "There is no alarm \(odd).", "AlarmNotFound", at: now)
            }
            let wanted = states.joined(separator: " or ")
            let reason = "The alarm \(odd) is in state \(state), not \(wanted)."
            self.fail(index, reason, Finding.assertionFailed, at: now)
        }
    }

    private mutating func complete(_ index: Int, at now: WallTime) {
        self.runs[index].become(.completed, "Action was completed.", at: now)
    }

    // MARK: Faults

    private func id(_ index: Int) -> ActionID {
        ActionID(experiment: self.id, name: self.runs[index].action.name)
    }

    /// Whether an action's fault is still to be injected.
    func wants(_ name: String) -> Bool {
        self.runs.contains { $0.action.name == name && $0.status == .initiating }
    }

    mutating func take(_ news: FaultNews, of name: String, at now: WallTime) {
        guard let index = self.runs.firstIndex(where: { $0.action.name == name }),
            !self.runs[index].status.isFinal
        else { return }
        let isStopping = self.runs[index].status == .stopping
        let fault = self.runs[index].fault?["id"]?.string ?? ""
        switch news {
        case .injected(let fault):
            self.runs[index].fault = fault
            let id = fault["id"]?.string ?? ""
            self.tell("\(name) is \(id)")
            guard !isStopping else { return self.effects.append(.heal(self.id(index))) }
            let reason = "Action is running as fault \(id): \(fault["title"]?.string ?? "")."
            self.runs[index].become(.running, reason, at: now)
        case .stuck(let why):
            let reason =
                "Recovery from fault \(fault) could not be verified: \(why). Try: atoll heal "
                + "\(fault)"
            self.fail(index, reason, "FaultNotHealed", at: now)
        case _ where isStopping: self.runs[index].become(.stopped, "Action was stopped.", at: now)
        case .refused(let why):
            self.fail(index, "The fault did not take effect: \(why).", "FaultRefused", at: now)
        case .expired: self.complete(index, at: now)
        case .healed:
            // Who mends the cluster does not want the next action to break it again.
            let reason = "Fault \(fault) was healed manually, or its target left the cluster."
            self.runs[index].become(.stopped, reason, at: now)
            self.stop(reason, at: now)
        }
        self.conclude(at: now)
    }

    // MARK: Ends

    mutating func stop(_ reason: String, as status: Status = .stopped, at now: WallTime) {
        self.end(State(status: status, reason: reason), at: now)
    }

    mutating func fail(_ reason: String, _ code: String, in place: String, at now: WallTime) {
        self.end(State(status: .failed, reason: reason, error: (code, place)), at: now)
    }

    private mutating func failCondition(_ why: String, at now: WallTime) {
        let reason = "Error while handling stop condition for experiment: \(self.id). \(why)"
        self.fail(reason, "StopConditionError", in: "stopConditions", at: now)
    }

    private mutating func fail(_ index: Int, _ reason: String, _ code: String, at now: WallTime) {
        self.runs[index].become(.failed, reason, at: now)
        self.fail(reason, code, in: self.runs[index].action.name, at: now)
    }

    private mutating func end(_ ending: State, at now: WallTime) {
        guard !self.state.status.isFinal else { return }
        // "Stopped" would say that all is mended.
        if self.ending == nil || ending.status == .failed && self.ending?.status != .failed {
            self.ending = ending
        }
        self.state = State(status: .stopping, reason: "Stopping Experiment.")
        for (index, run) in self.runs.enumerated() {
            switch run.status {
            case .pending: self.runs[index].become(.cancelled, "Action was cancelled.", at: now)
            case .running where run.work == .wait:
                self.runs[index].become(.stopped, "Action was stopped.", at: now)
            case .initiating, .running:
                // One that is being injected is healed when it is in force.
                if run.status == .running { self.effects.append(.heal(self.id(index))) }
                self.runs[index].become(.stopping, "Action is stopping.", at: now)
            case .stopping, .completed, .stopped, .failed, .cancelled, .skipped: break
            }
        }
        self.conclude(at: now)
    }

    private mutating func conclude(at now: WallTime) {
        guard !self.state.status.isFinal, self.runs.allSatisfy(\.status.isFinal) else { return }
        self.state = self.ending ?? State(status: .completed, reason: "Experiment completed.")
        self.endedAt = now
        let reason = self.ending.map { ": \($0.reason)" } ?? ""
        self.tell(self.state.status.rawValue + reason)
    }

    // MARK: Telling

    private mutating func tell(_ text: String) {
        self.effects.append(.tell("experiment \(self.id): \(text)"))
    }

    /// Writes how it stands into its description.
    func describe(into json: inout JSONValue) {
        var state: JSONValue = [
            "status": .string(self.state.status.rawValue), "reason": .string(self.state.reason),
        ]
        state["error"] = self.state.error.map { code, location in
            [
                "accountId": .string(OwnAccount.id), "code": .string(code),
                "location": .string(location),
            ]
        }
        json["state"] = state
        json["endTime"] = self.endedAt.map { .seconds($0) }
        for run in self.runs {
            var action = json["actions"]?[run.action.name] ?? [:]
            run.describe(into: &action)
            json["actions"]?[run.action.name] = action
        }
    }
}
