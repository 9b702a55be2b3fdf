import Primitives
import Topology
import YAML

/// What a file says of a global endpoint.
extension PlanReader {
    /// The key `global-endpoint` as a line of a topology.
    mutating func routingLine(_ node: YAMLNode?, _ regions: [String]) -> [UInt8] {
        let count = self.faults.count
        guard let node, self.routing(node, over: nil, regions: regions) != nil,
            self.faults.count == count
        else { return [] }
        return Array("global-endpoint: \(Self.line(node))\n".utf8)
    }

    /// Of a value that is known to be valid, so that nothing in it needs quotes.
    private static func line(_ node: YAMLNode) -> String {
        switch node.content {
        case .scalar(let text): text
        case .sequence(let items): "[" + items.map(self.line).joined(separator: ", ") + "]"
        case .mapping(let entries):
            "{" + entries.map { "\($0.key): \(self.line($0.value))" }.joined(separator: ", ") + "}"
        }
    }

    mutating func route(
        _ text: String,
        _ at: Nanoseconds,
        _ line: Int,
        _ topology: Topology
    ) -> ExperimentPlan.Step? {
        let words = text.split(separator: " ").map(String.init)
        guard words.count == 3, words[0] == "route", ["off", "on"].contains(words[1]) else {
            self.report(line, "do: write route off REGION, or route on REGION")
            return nil
        }
        guard topology.routing != nil else {
            self.report(line, "do: \(text): there is no global endpoint; write global-endpoint: on")
            return nil
        }
        guard self.isRegion(words[2], among: topology.regions.map(\.name), line) else { return nil }
        let action = ExperimentPlan.Step.Action.route(region: words[2], isOn: words[1] == "on")
        return ExperimentPlan.Step(at: at, text: text, action: action)
    }

    /// Finds what a load cannot do through a global endpoint.
    mutating func checkRoutes(_ plan: ExperimentPlan, _ fields: FileFields) {
        guard plan.isRouted, case .load = plan.traffic else { return }
        if !plan.cachedRegions.isEmpty {
            self.report(
                fields["load"]?.line,
                "a load can use caches or a global endpoint, not both"
            )
        }
        if let from = plan.steps.compactMap(\.failover).first?.from {
            self.report(
                fields["steps"]?.line,
                "do: clients follow the global endpoint; write route off \(from)"
            )
        }
    }
}
