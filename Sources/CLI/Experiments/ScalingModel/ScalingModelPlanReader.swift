import ExperimentMetrics
import JSON
import Primitives
import Topology
import YAML

/// Converts a YAML tree to a ``ScalingModelPlan``, collecting all errors.
struct ScalingModelPlanReader: YAMLConfigReader {
    let path: String
    var errors: [TopologyDiagnostic] = []
    var hasMoreErrors = false

    private static let keys = [
        "title", "scaling", "schedule", "load", "duration", "update-takes", "alarms-lag", "expect",
    ]
    private static let secondsMax = 7 * 86_400
    private static let unitsMax = 1_000_000

    /// Parses a plan; nil if the file lacks the key `scaling` and so is another kind of experiment.
    static func plan(_ bytes: [UInt8], path: String) throws(TopologyError) -> ScalingModelPlan? {
        guard let root = try? YAMLParser.document(in: bytes), root["scaling"] != nil else {
            return nil
        }
        var reader = ScalingModelPlanReader(path: path)
        let plan = reader.plan(root)
        guard reader.errors.isEmpty else { throw TopologyError(diagnostics: reader.sortedErrors) }
        return plan
    }

    private mutating func plan(_ root: YAMLNode) -> ScalingModelPlan {
        let name = PlanReader.name(of: self.path)
        var plan = ScalingModelPlan(name: name, title: name)
        guard let fields = self.fields(root, of: "the file", at: "", known: Self.keys) else {
            return plan
        }
        plan.title = self.text(fields["title"], of: "title", allowed: "a string") ?? name
        plan.seconds = self.seconds(fields["duration"], of: "duration") ?? plan.seconds
        if plan.seconds < 60 {
            self.report(fields["duration"]?.line, "duration must be at least 1m")
        }
        plan.updateSeconds =
            self.seconds(fields["update-takes"], of: "update-takes") ?? plan.updateSeconds
        plan.alarmLag =
            self.seconds(fields["alarms-lag"], of: "alarms-lag", max: 600) ?? plan.alarmLag
        if let node = fields["scaling"] { self.readScaling(node, into: &plan) }
        for (number, node) in self.list(fields["schedule"], of: "schedule").enumerated() {
            if let input = self.scheduledAction(node, number + 1) {
                plan.requests.append(("PutScheduledAction", input, node.line))
            }
        }
        for node in self.list(fields["load"], of: "load") {
            if let level = self.loadStep(node, after: plan.load.last) { plan.load.append(level) }
        }
        if fields["load"] == nil {
            self.report(root.line, "load is missing; write load: [{at: 0h, units: 100}]")
        }
        for node in self.list(fields["expect"], of: "expect") {
            guard let text = self.text(node, of: "expect", allowed: "a limit such as refused < 1%")
            else { continue }
            do throws(LineError) {
                plan.expectations.append(try Self.expectation(text))
            } catch {
                self.report(node.line, error.message)
            }
        }
        return plan
    }

    private mutating func list(_ node: YAMLNode?, of name: String) -> [YAMLNode] {
        guard let node else { return [] }
        guard case .sequence(let items) = node.content, items.count <= 2_000 else {
            self.report(node.line, "\(name) must be a list of up to 2000 entries")
            return []
        }
        return items
    }

    private mutating func seconds(_ node: YAMLNode?, of name: String, max: Int = Self.secondsMax)
        -> Int?
    {
        self.duration(node, of: name, max: .seconds(UInt64(max))).map { Int($0 / 1_000_000_000) }
    }

    private mutating func bounds(_ fields: YAMLFields) -> JSONValue {
        var bounds: JSONValue = [:]
        bounds["MinCapacity"] = self.integer(fields["min"], of: "min", in: 1...40_000).map {
            .integer($0)
        }
        bounds["MaxCapacity"] = self.integer(fields["max"], of: "max", in: 1...40_000).map {
            .integer($0)
        }
        return bounds
    }

    /// Reads the scalable target and its optional policy, which auto scaling validates further.
    private mutating func readScaling(_ node: YAMLNode, into plan: inout ScalingModelPlan) {
        let known = ["min", "max", "start", "target", "scale-in-cooldown", "scale-out-cooldown"]
        guard let fields = self.fields(node, of: "scaling", known: known) else { return }
        let bounds = self.bounds(fields)
        plan.units =
            self.integer(fields["start"], of: "start", in: 1...40_000) ?? bounds["MinCapacity"]?.int
            ?? 1
        plan.requests.append(("RegisterScalableTarget", bounds, node.line))
        let share = self.quantity(
            fields["target"],
            of: "target",
            .ratio,
            in: 100_000...900_000,
            text: "10% to 90%",
            Quantity.partsPerMillion
        )
        guard let share else { return }
        var settings: JSONValue = [
            "TargetValue": .number("\(Double(share) / 10_000)"),
            "PredefinedMetricSpecification": [
                "PredefinedMetricType": "DynamoDBWriteCapacityUtilization"
            ],
        ]
        for (key, member) in [
            ("scale-in-cooldown", "ScaleInCooldown"), ("scale-out-cooldown", "ScaleOutCooldown"),
        ] {
            settings[member] = self.seconds(fields[key], of: key).map { .integer($0) }
        }
        let policy: JSONValue = [
            "PolicyName": "day", "TargetTrackingScalingPolicyConfiguration": settings,
        ]
        plan.requests.append(("PutScalingPolicy", policy, node.line))
    }

    private mutating func scheduledAction(_ node: YAMLNode, _ number: Int) -> JSONValue? {
        guard let fields = self.fields(node, of: "an action", known: ["when", "min", "max"]) else {
            return nil
        }
        var input: JSONValue = [
            "ScheduledActionName": .string("\(number)"),
            "ScalableTargetAction": self.bounds(fields),
        ]
        input["Schedule"] = self.text(
            fields["when"],
            of: "when",
            allowed: "cron(…), rate(…) or at(…)"
        ).map { .string($0) }
        return input
    }

    private mutating func loadStep(_ node: YAMLNode, after last: ScalingModelPlan.LoadStep?) -> ScalingModelPlan.LoadStep? {
        guard let fields = self.fields(node, of: "a load", known: ["at", "units", "over"]) else {
            return nil
        }
        guard fields["at"] != nil, fields["units"] != nil else {
            self.report(node.line, "a load needs at and units: {at: 9h, units: 500}")
            return nil
        }
        guard let at = self.seconds(fields["at"], of: "at"),
            let units = self.integer(fields["units"], of: "units", in: 0...Self.unitsMax)
        else { return nil }
        guard at > last?.at ?? -1 else {
            self.report(node.line, "this load must start later than the previous one")
            return nil
        }
        return ScalingModelPlan.LoadStep(
            at: at,
            units: units,
            ramp: self.seconds(fields["over"], of: "over") ?? 0
        )
    }

    /// `refused < 1%`, `reaction <= 4m`, `failed = 0`.
    static func expectation(_ text: String) throws(LineError) -> ScalingModelExpectation {
        let comparison = try ExpectationLine(text, example: "refused < 1%")
        let name = comparison.subject.joined(separator: " ")
        guard let metric = ScalingModelMetric(rawValue: name) else {
            let names = ScalingModelMetric.allCases.map(\.rawValue).joined(separator: ", ")
            throw LineError(message: "unknown metric \(Self.quoted(name)); metrics are \(names)")
        }
        let (limit, form): (UInt64?, String) =
            if metric.isTime {
                (comparison.value(in: .time).map { $0 / 1_000_000_000 }, "a duration such as 5m")
            } else if metric == .rejected {
                (comparison.value(in: .share), "a percentage such as 1%")
            } else {
                (comparison.value(in: .count), "a number")
            }
        guard let limit else {
            throw LineError(
                message:
                    "invalid limit \(Self.quoted(comparison.limitText)) for \(name); write \(form)"
            )
        }
        let relation = comparison.relation
        return ScalingModelExpectation(text: text, metric: metric, relation: relation, limit: limit)
    }
}
