import AWSProtocols
public import JSON
public import Primitives

/// The Fault Injection Service of one region: its templates and its experiments.
///
/// It breaks nothing itself. After every input its host calls ``advance(to:alarms:)`` and does
/// what that returns, and so it does some times a second until ``isIdle``.
public struct FaultInjector: Sendable {
    let region: String
    var templates: [Record] = []
    /// The oldest first.
    var experiments: [Record] = []
    /// Those of them that have not ended.
    var active: [Experiment] = []
    /// While it is engaged no experiment runs.
    var lever = (isEngaged: false, reason: "Initial state.")
    /// Counts changes of what is ``saved``.
    public internal(set) var revision = 0
    private var random: SplitMix64
    private var recordCount = 0
    private var effects: [Effect] = []

    /// Begins with what an earlier one has ``saved``, if there is any.
    public init(region: String, seed: UInt64, saved: JSONValue? = nil, at now: WallTime) {
        self.region = region
        self.random = SplitMix64(seed: seed)
        guard let saved else { return }
        self.templates = (saved["templates"]?.array ?? []).compactMap(Record.init(saved:))
        self.experiments = (saved["experiments"]?.array ?? []).compactMap(Record.init(saved:))
        self.recordCount = (self.templates + self.experiments).map(\.number).max() ?? 0
        self.lever = (saved["engaged"]?.bool ?? false, saved["reason"]?.string ?? self.lever.reason)
        for (index, record) in self.experiments.enumerated() where record.status?.isFinal != true {
            self.experiments[index].interrupt(at: now)
            self.revision += 1
        }
    }

    public var saved: JSONValue {
        [
            "templates": .array(self.templates.map(\.saved)),
            "experiments": .array(self.experiments.map(\.saved)),
            "engaged": .bool(self.lever.isEngaged), "reason": .string(self.lever.reason),
        ]
    }

    /// No experiment is under way, and there is nothing to do.
    public var isIdle: Bool { self.active.isEmpty && self.effects.isEmpty }

    /// The ARNs of the alarms that experiments under way look at.
    public var watchedAlarms: [String] { self.active.flatMap(\.template.alarms) }

    /// Does what is due.
    ///
    /// `alarms` has the state of each of ``watchedAlarms`` that there is.
    public mutating func advance(to now: WallTime, alarms: [String: String]) -> [Effect] {
        for id in self.active.map(\.id) { self.change(id) { $0.advance(to: now, alarms: alarms) } }
        defer { self.effects = [] }
        return self.effects
    }

    // MARK: Answers to effects

    public mutating func take(_ inventory: Inventory, for experiment: String, at now: WallTime) {
        var random = SplitMix64(seed: self.random.next())
        self.change(experiment) { $0.resolve(in: inventory, &random, at: now) }
    }

    /// What there is cannot be found out.
    public mutating func fail(_ experiment: String, because reason: String, at now: WallTime) {
        let reason = "Error resolving targets: \(reason)."
        self.change(experiment) { $0.fail(reason, "TargetResolutionError", in: "targets", at: now) }
    }

    /// Whether a fault that had to wait for its turn is still to be injected.
    public func wants(_ action: ActionID) -> Bool {
        self.active.contains { $0.id == action.experiment && $0.wants(action.name) }
    }

    public mutating func take(_ news: FaultNews, of action: ActionID, at now: WallTime) {
        self.change(action.experiment) { $0.take(news, of: action.name, at: now) }
    }

    public mutating func stopAll(because reason: String, at now: WallTime) {
        for id in self.active.map(\.id) { self.change(id) { $0.stop(reason, at: now) } }
    }

    // MARK: Records

    /// Changes an experiment that has not ended, and has its record follow.
    mutating func change(_ id: String, _ body: (inout Experiment) -> Void) {
        guard let index = self.active.firstIndex(where: { $0.id == id }),
            let place = self.experiments.firstIndex(where: { $0.id == id })
        else { return }
        body(&self.active[index])
        let experiment = self.active[index]
        self.effects += experiment.effects
        self.active[index].effects = []
        if experiment.state.status.isFinal { self.active.remove(at: index) }
        var record = self.experiments[place]
        experiment.describe(into: &record.json)
        record.resolved = record.resolved ?? experiment.resolved?.map { self.json($0, $1) }
        guard record != self.experiments[place] else { return }
        self.experiments[place] = record
        self.revision += 1
    }

    /// A line of `ListExperimentResolvedTargets`.
    private func json(_ target: Target, _ resource: String) -> JSONValue {
        let arn = Inventory.arn(of: resource, in: self.region)
        let key = resource == self.region ? "region" : "availabilityZone"
        return [
            "resourceType": .string(target.type), "targetName": .string(target.name),
            "targetInformation": target.isOfTables
                ? ["arn": .string(arn)] : .object([.init(key, .string(resource))]),
        ]
    }

    func arn(_ resource: String) -> String {
        "arn:aws:fis:\(self.region):\(OwnAccount.id):\(resource)"
    }

    private static let letters = Array("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz")

    /// A record with a new id that begins with `prefix`; `kind` is the word in its ARN.
    mutating func record(
        _ prefix: String,
        _ kind: String,
        _ members: JSONValue,
        token: String,
        at now: WallTime
    ) -> Record {
        var id = prefix
        for _ in 0..<14 {
            id.append(Self.letters[Int(self.random.below(UInt64(Self.letters.count)))])
        }
        self.recordCount += 1
        self.revision += 1
        let own: JSONValue = [
            "id": .string(id), "arn": .string(self.arn("\(kind)/\(id)")),
            "creationTime": .seconds(now),
        ]
        return Record(token: token, number: self.recordCount, own.adding(members))
    }
}
