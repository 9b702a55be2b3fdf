import Primitives
import Topology
import YAML

/// Reads an experiment's global endpoint steps.
extension ExperimentReader {
    mutating func parseRouteStep(
        _ text: String,
        at: Nanoseconds,
        line: Int,
        in topology: Topology
    ) -> ExperimentPlan.Step? {
        let words = text.split(separator: " ").map(String.init)
        guard words.count == 3, words[0] == "route", ["off", "on"].contains(words[1]) else {
            self.reportError(line: line, "do: write route off REGION, or route on REGION")
            return nil
        }
        guard topology.routing != nil || self.hasRouter else {
            self.reportError(
                line: line,
                "do: \(text): there is no global endpoint; write global-endpoint: on"
            )
            return nil
        }
        guard self.checkRegion(words[2], among: topology.regions.map(\.name), line: line) else {
            return nil
        }
        let action = ExperimentPlan.Step.Action.route(region: words[2], isOn: words[1] == "on")
        return ExperimentPlan.Step(at: at, text: text, action: action)
    }

    /// Reports load settings that conflict with a global endpoint.
    mutating func checkGlobalEndpointUse(_ plan: ExperimentPlan, fields: YAMLFields) {
        guard plan.isRouted, case .load = plan.traffic else { return }
        if !plan.cachedRegions.isEmpty {
            self.reportError(
                line: fields["load"]?.line,
                "a load can use caches or a global endpoint, not both"
            )
        }
        if let from = plan.steps.compactMap(\.failover).first?.from {
            self.reportError(
                line: fields["steps"]?.line,
                "do: clients follow the global endpoint; write route off \(from)"
            )
        }
    }
}
