public import AWSProtocols
public import JSON
import Primitives

/// An experiment template that the service would take.
public struct Template: Sendable {
    /// Its members as they are told back, without tags.
    public let json: JSONValue
    public let description: String
    /// The ARNs of its stop conditions.
    public private(set) var stopAlarms: [String] = []
    private(set) var targets: [Target] = []
    private(set) var actions: [Action] = []
    /// An action without anything to act on is skipped; else the experiment fails.
    let skipsEmptyTargets: Bool

    static let memberNames = [
        "description", "targets", "actions", "stopConditions", "roleArn", "logConfiguration",
        "experimentOptions", "experimentReportConfiguration",
    ]

    /// Reads what `CreateExperimentTemplate` is given.
    public init(_ request: JSONValue) throws(ServiceFailure) {
        var json = request.keeping(Self.memberNames)
        guard json.serialized().count <= Quotas.templateBytesMax else {
            throw .invalid("A template may have \(Quotas.templateBytesMax) bytes at most.")
        }
        // It is kept three levels down in a file, which must stay readable.
        guard (try? JSONValue(parsing: JSONValue.array([[[json]]]).serialized())) != nil else {
            throw .invalid("The template is nested too deeply.")
        }
        let members = try Members(json, "A template")
        self.description = try members.required("description", max: 512)
        _ = try members.required("roleArn", max: 2_048)
        _ = try members.object("logConfiguration")
        _ = try members.object("experimentReportConfiguration")
        let options = try members.object("experimentOptions")
        let accounts = try options.word(
            "accountTargeting",
            among: ["single-account", "multi-account"]
        )
        let mode = try options.word("emptyTargetResolutionMode", among: ["fail", "skip"])
        self.skipsEmptyTargets = mode == "skip"
        json["experimentOptions"] = [
            "accountTargeting": .string(accounts), "emptyTargetResolutionMode": .string(mode),
        ]
        json["targets"] = try members.object("targets").json
        self.json = json
        try self.readStopConditions(members)
        for entry in try members.entries("targets") { self.targets.append(try Target(entry)) }
        for entry in try members.entries("actions") {
            self.actions.append(try Action(entry, among: self.targets))
        }
        try self.checkOrder()
    }

    private mutating func readStopConditions(_ members: Members) throws(ServiceFailure) {
        let conditions = try members.list("stopConditions")
        guard !conditions.isEmpty else {
            throw .invalid("Missing required parameter: stopConditions")
        }
        guard conditions.count <= Quotas.stopConditionsMax else {
            throw .quota("stop conditions", Quotas.stopConditionsMax)
        }
        for json in conditions {
            let condition = try Members(json, "A stop condition")
            _ = try condition.required("source", max: 64)
            let source = try condition.word("source", among: ["none", "aws:cloudwatch:alarm"])
            guard source != "none" else { continue }
            let arn = try condition.required("value", max: 2_048)
            guard ARNParts(arn) != nil else { throw .invalid("Invalid ARN: \(arn)") }
            self.stopAlarms.append(arn)
        }
    }

    private func checkOrder() throws(ServiceFailure) {
        guard !self.actions.isEmpty else { throw .invalid("Missing required parameter: actions") }
        guard self.actions.count <= Quotas.actionsMax else {
            throw .quota("actions", Quotas.actionsMax)
        }
        guard self.actions.count(where: \.startAfter.isEmpty) <= Quotas.parallelActionsMax else {
            throw .quota("parallel actions", Quotas.parallelActionsMax, end: "")
        }
        let names = self.actions.map(\.name)
        // JSON tells apart what differs only in Unicode's composition; strings here do not.
        guard Set(names).count == names.count else {
            throw .invalid("Two actions have the same name.")
        }
        for action in self.actions {
            guard let unknown = action.startAfter.first(where: { !names.contains($0) }) else {
                continue
            }
            throw .invalid("Action \(action.name) starts after \(unknown), which is not defined.")
        }
        let ends = self.ends
        if let stuck = names.first(where: { ends[$0] == nil }) {
            throw .invalid("Action \(stuck) can never start: startAfter goes round in a circle.")
        }
    }

    /// When each action that can start ends, in seconds from the start, if none is skipped.
    private var ends: [String: UInt64] {
        var ends: [String: UInt64] = [:]
        for _ in self.actions {
            for action in self.actions where action.startAfter.allSatisfy({ ends[$0] != nil }) {
                let start = action.startAfter.compactMap { ends[$0] }.max() ?? 0
                ends[action.name] = start + action.seconds
            }
        }
        return ends
    }

    // MARK: What it needs of a cluster

    /// How long it takes if no action is skipped.
    public var seconds: UInt64 { self.ends.values.max() ?? 0 }

    /// The region that its ARNs are of; nil where none tells.
    public var region: String? {
        let arns = self.targets.flatMap(\.arns) + self.alarms.compactMap { ARNParts($0) }
        return arns.compactMap(\.region).first
    }

    /// The regions that its actions name.
    public var otherRegions: [String] {
        self.actions.compactMap { action in
            switch action.intent {
            case .disruptRegions(let region), .errors(_, let region): region
            case .wait, .assertAlarms, .pauseReplication, .disrupt, .foreign: nil
            }
        }
    }

    /// The tables that it names; some may stand there twice.
    public var tables: [String] {
        self.targets.filter(\.isOfTables).flatMap(\.arns).compactMap(\.name)
            + self.actions.compactMap {
                if case .errors(let plan, _) = $0.intent { plan.table } else { nil }
            }
    }

    /// For each target that chooses tables by tags, these.
    public var tableTags: [[Tag]] {
        self.targets.filter { $0.isOfTables && !$0.tags.isEmpty }.map(\.tags)
    }

    /// The ARNs of all alarms that it looks at.
    var alarms: [String] {
        self.actions.reduce(into: self.stopAlarms) { arns, action in
            if case .assertAlarms(let asserted, _) = action.intent { arns += asserted }
        }
    }
}
