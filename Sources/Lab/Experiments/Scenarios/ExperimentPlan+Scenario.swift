import CommandKit
import ExperimentMetrics
import Primitives
import Services
import Topology
import YAML

/// Puts a scenario's steps in place of an experiment's.
extension ExperimentPlan {
    /// Applies a scenario with the values of `--set`, once the workload and expectations are final.
    mutating func apply(_ scenario: FailureScenario, overrides: [String: String]) throws(UsageError)
    {
        let notes = self.completeExpectations()
        let chosen = scenario.parameters.merging(overrides) { $1 }
        let outage = try self.chooseOutage(chosen["outage"])
        self.parameters.merge(chosen) { $1 }
        try self.checkRegionRoles(chosen)
        if let reason = scenario.inapplicableReason(for: self) {
            throw UsageError(
                "the scenario \(scenario.name) does not apply: \(reason)",
                hint: "Add that to the experiment, or choose another scenario."
            )
        }
        let targets = self.scenarioTargets
        var derived = [
            "primary": targets.primary, "outage": Self.durationText(outage),
            "switchover": Self.durationText(self.switchoverTime),
            "failback": Self.durationText(outage + self.switchoverTime + .seconds(1)),
        ]
        derived["standby"] = targets.standby
        let values = self.parameters.merging(derived) { $1 }.merging(chosen) { $1 }
        self.parameters.merge(derived) { own, _ in own }
        self.parameters["outage"] = values["outage"]
        try self.replaceSteps(with: scenario, values: values)
        self.scenario = AppliedScenario(
            name: scenario.name,
            title: VariableText.expand(scenario.title) { values[$0] },
            primary: targets.primary,
            outage: scenario.uses("outage") ? self.time.scaledDuration(ofUserValue: outage) : nil,
            sufficientOutage: self.defaultOutage,
            notes: notes
        )
    }

    /// Adds the default expectations if there are none, and returns notes on what a pass means.
    private mutating func completeExpectations() -> [String] {
        let defaults = Self.defaultServiceExpectations
        if self.expectationsOfAllModes.isEmpty {
            self.expectations = defaults
            let list = defaults.map(\.text).joined(separator: " and ")
            return ["The experiment has no expectations, so the scenario expects \(list)."]
        }
        var notes: [String] = []
        if self.downtimeLimit == nil,
            !self.expectationsOfAllModes.contains(where: { $0.subject.metric == .availability })
        {
            notes.append("No expectation limits downtime. To test a failover, add one on rto.")
        }
        return notes
    }

    /// The experiment's own `outage` was written for its steps, so it can only extend the default.
    private func chooseOutage(_ text: String?) throws(UsageError) -> Nanoseconds {
        guard let text else {
            let own = self.parameters["outage"].flatMap { try? UnitValueParser.parseDuration($0) }
            return min(max(own ?? 0, self.defaultOutage), ExperimentLimits.timeMax)
        }
        guard let outage = try? UnitValueParser.parseDuration(text),
            (Nanoseconds.milliseconds(1)...ExperimentLimits.timeMax).contains(outage)
        else {
            throw UsageError(
                "outage is \(ExperimentReader.quoted(text)); expected a duration from 1ms to 24h",
                hint: "For example: --set outage=20s"
            )
        }
        return outage
    }

    private func checkRegionRoles(_ chosen: [String: String]) throws(UsageError) {
        let targets = self.scenarioTargets
        let hint = "The regions are \(targets.regions.joined(separator: ", "))."
        for role in ["primary", "standby"] {
            guard let name = chosen[role], !targets.regions.contains(name) else { continue }
            throw UsageError(
                "\(role) is the unknown region \(ExperimentReader.quoted(name))",
                hint: hint
            )
        }
        guard targets.primary == targets.standby else { return }
        throw UsageError("primary and standby are both \(targets.primary)", hint: hint)
    }

    private mutating func replaceSteps(with scenario: FailureScenario, values: [String: String])
        throws(UsageError)
    {
        let sources = FilePlanSources(templateParameters: self.templateParameters)
        var reader = ExperimentReader(path: scenario.path, sources: sources)
        reader.serviceCopies = self.services.flatMap(\.copyNames)
        (reader.hasRouter, reader.templateParameters) = (
            self.router != nil, self.templateParameters
        )
        let entry = YAMLEntry(key: "steps", line: scenario.steps.line, value: scenario.steps)
        let written = YAMLNode(line: 1, content: .mapping([entry]))
        self.disclosure.settingNames.formUnion(ExperimentReader.findSettingParameters(in: written))
        let root = reader.expandParameters(values, in: written)
        if let fields = reader.readFields(root, of: "the scenario", known: ["steps"]) {
            reader.readAndCheckSteps(fields, into: &self)
        }
        guard !reader.errors.isEmpty else { return }
        throw UsageError(experiment: TopologyError(diagnostics: reader.sortedErrors))
    }

    private static func durationText(_ time: Nanoseconds) -> String {
        time.isMultiple(of: .seconds(1)) ? "\(time / .seconds(1))s" : "\(time / .milliseconds(1))ms"
    }
}
