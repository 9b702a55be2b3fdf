import Primitives
import Topology
import YAML

/// The key `operator` of an experiment: a person or a runbook that moves the customers.
struct OperatorSettings: Equatable, Sendable {
    struct Action: Equatable, Sendable {
        var after: Nanoseconds
        /// The runbook; without one, Atoll switches the region's routing control.
        var command: String?
    }

    /// Its time counts from the first failed call in a region.
    var failover: Action
    /// Its time counts from the heal.
    ///
    /// Without it, the customers stay where they were moved.
    var failback: Action?
}

extension ExperimentReader {
    mutating func readOperator(_ node: YAMLNode) -> OperatorSettings? {
        guard
            let fields = self.readFields(node, of: "operator", known: ["after", "run", "failback"])
        else { return nil }
        var settings = OperatorSettings(
            failover: self.readAction(fields, of: "operator", line: node.line)
        )
        if let node = fields["failback"],
            let fields = self.readFields(node, of: "failback", known: ["after", "run"])
        {
            settings.failback = self.readAction(fields, of: "failback", line: node.line)
        }
        return settings
    }

    private mutating func readAction(_ fields: YAMLFields, of key: String, line: Int)
        -> OperatorSettings.Action
    {
        if fields["after"] == nil {
            self.reportError(line: line, "\(key) needs its reaction time, such as {after: 30s}")
        }
        return OperatorSettings.Action(
            after: self.readDuration(fields["after"], of: "after", max: .seconds(3_600)) ?? 0,
            command: self.readString(fields["run"], of: "run", allowed: "a command")
        )
    }
}
