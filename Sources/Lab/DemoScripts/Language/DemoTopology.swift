import JSON

/// The cluster that a demo file describes, apart from its regions.
struct DemoTopology: Sendable {
    /// The keys that mean the same as in a topology file.
    static let keys: [String] = simulatedKeys + ["capacity", "dax"]
    /// Those of them that a simulation follows.
    static let simulatedKeys: [String] = [
        "replication", "network", "clocks", "stamps", "replication-factor", "partitions-per-table",
    ]
    /// More would not fit on a slide.
    static let regionsMax: Int = 5
    static let nodesMax: Int = 9

    var nodes: Int = 1
    var ringPoints: Int?
    /// The file's values for ``keys``, in its order.
    var settings: [(key: String, value: JSONValue, line: Int)] = []

    subscript(key: String) -> JSONValue? { self.settings.first { $0.key == key }?.value }

    /// Whether changes arrive by themselves.
    var hasReplication: Bool { self["replication"] != nil }

    /// Returns a topology whose first lines are the ``settings``, and whose next has the regions.
    func yaml(regions: [String], extraNodes: Int = 0) -> String {
        let list = regions.map { "{name: \($0), nodes: \(self.nodes + extraNodes)}" }
        let own = self.settings.map { "\($0.key): \($0.value.flowYAML)" }
        var defaults = [("name", "demo"), ("replication", "none")]
        // Where steps deliver the changes, distance would only make the demo slower.
        if !self.hasReplication { defaults.append(("network", "{latency: 1ms}")) }
        if self.nodes == 1 { defaults.append(("partitions-per-table", "1")) }
        let rest = defaults.filter { self[$0.0] == nil }.map { "\($0): \($1)" }
        return (own + ["regions: [\(list.joined(separator: ", "))]"] + rest + [""])
            .joined(separator: "\n")
    }
}
