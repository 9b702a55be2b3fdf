import Topology
import YAML

/// A schedule of faults that can replace the steps of any experiment.
public struct FailureScenario: Sendable {
    enum Requirement: String, CaseIterable {
        case standby, router, production
    }

    public let name: String
    public let title: String
    /// The value of `--scenario` that selects it.
    public let argument: String
    let path: String
    let requirements: [Requirement]
    let parameters: [String: String]
    let steps: YAMLNode

    /// Whether `--set` can give a parameter that the experiment does not declare.
    public func accepts(_ name: String) -> Bool {
        ["primary", "standby", "outage"].contains(name) || self.parameters[name] != nil
    }

    /// Returns why the experiment cannot run this scenario, if it cannot.
    public func inapplicableReason(for plan: ExperimentPlan) -> String? {
        let needsStandby = self.requirements.contains(.standby) || self.uses("standby")
        if needsStandby, plan.scenarioTargets.standby == nil { return "it needs a second region" }
        if self.requirements.contains(.router), plan.routing == nil {
            return "it needs a router or a global endpoint"
        }
        if self.requirements.contains(.production), plan.production.rate == nil {
            return "it needs the key production"
        }
        return nil
    }

    /// Whether a step refers to a parameter.
    func uses(_ name: String) -> Bool {
        func isUsed(in node: YAMLNode) -> Bool {
            switch node.content {
            case .scalar(let text): text.contains("${\(name)}")
            case .sequence(let items): items.contains(where: isUsed)
            case .mapping(let entries): entries.contains { isUsed(in: $0.value) }
            }
        }
        return isUsed(in: self.steps)
    }
}

extension ExperimentReader {
    /// Reads a scenario's file, except for its steps, whose meaning depends on the experiment.
    mutating func readScenario(_ bytes: [UInt8], argument: String) throws(TopologyError)
        -> FailureScenario
    {
        let root = try Self.parseYAML(bytes, path: self.path)
        let known = ["title", "requires", "parameters", "steps"]
        let fields = self.readFields(root, of: "the scenario", at: "", known: known)
        self.checkTitle(root["title"], in: bytes)
        let name = Self.experimentName(forPath: self.path)
        let title = self.readString(fields?["title"], of: "title", allowed: "a string")
        let parameters = self.readParameters(fields?["parameters"], overrides: [:])
        let allowed = "standby, router or production"
        let words = self.readStringList(fields?["requires"], of: "requires", allowed: allowed)
        let requirements = words.compactMap {
            let node = YAMLNode(line: $0.line, content: .scalar($0.text))
            return self.readEnum(node, of: "requires", as: FailureScenario.Requirement.self)
        }
        if fields?["steps"] == nil { self.reportError(line: nil, "a scenario needs steps") }
        guard let steps = fields?["steps"], self.errors.isEmpty else {
            throw TopologyError(diagnostics: self.sortedErrors)
        }
        return FailureScenario(
            name: name,
            title: title ?? name,
            argument: argument,
            path: self.path,
            requirements: requirements,
            parameters: parameters,
            steps: steps
        )
    }

    /// Reads an experiment's `scenarios`, and applies the expectations of the one that runs.
    mutating func readScenarioExpectations(_ node: YAMLNode?, into plan: inout ExperimentPlan) {
        let entries = node.flatMap {
            self.readEntries($0, of: "scenarios", under: " under scenarios")
        }
        plan.scenariosWithExpectations = (entries ?? []).map(\.key)
        for entry in entries ?? [] {
            let name = "the scenario \(Self.quoted(entry.key))"
            guard let fields = self.readFields(entry.value, of: name, known: ["expect"]) else {
                continue
            }
            var own = plan
            own.expectationsByKind = [:]
            let errorCount = self.errors.count
            self.readExpectations(fields["expect"], into: &own)
            if own.expectationsOfAllModes.isEmpty, self.errors.count == errorCount {
                self.reportError(line: entry.line, "\(name) needs expect, such as [rto < 20s]")
            }
            guard entry.key == self.scenario?.name else { continue }
            plan = own
            plan.hasScenarioExpectations = true
        }
    }
}
