public import CommandKit
import JSON
import Primitives
public import Topology
import YAML

/// A play as a demo file: a cluster, a seed, and steps that each have their time.
///
/// Nothing else is state, so repeating the steps gives the same run.
public struct PlayFile: Sendable {
    struct Step: Sendable {
        /// The time since the setup, in whole microseconds.
        var at: Nanoseconds
        /// The step's keys, without `at`.
        var body: JSONValue
    }

    /// The keys of the file, without `steps`.
    var header: JSONValue
    var steps: [Step] = []
    /// The latest time that has been played.
    var end: Nanoseconds = 0
    /// The keys of a topology that a simulation does not follow.
    public private(set) var ignoredKeys: [String] = []

    /// The name in errors, which have no file to name.
    static let path: String = "the play"

    /// The file's text.
    ///
    /// Its last step shows the items at the end.
    var text: String {
        let last = Step(at: self.end, body: ["show": "items"])
        let keys = (self.header.members ?? []).map { "\($0.name): \($0.value.flowYAML)\n" }
        let steps = (self.steps + [last]).map { step in
            let time: JSONValue = ["at": .string(Self.format(step.at))]
            return "  - \(time.addingMembers(step.body).flowYAML)\n"
        }
        return (keys + ["steps:\n"] + steps).joined()
    }

    private static func format(_ time: Nanoseconds) -> String {
        let (seconds, microseconds) = (time / 1_000).quotientAndRemainder(dividingBy: 1_000_000)
        var fraction = String(String(1_000_000 + microseconds).dropFirst())
        while fraction.last == "0" { fraction.removeLast() }
        return fraction.isEmpty ? "\(seconds)s" : "\(seconds).\(fraction)s"
    }

    /// Reads the file back, so that a play is never more than its file says.
    func makeScript() throws(UsageError) -> DemoScript {
        var script = try DemoScript(yaml: Array(self.text.utf8), path: Self.path)
        script.steps.removeLast()
        return script
    }
}

extension PlayFile {
    /// Starts a play on a topology's regions and links, with one table and one item.
    public init(_ source: TopologySource) throws(UsageError) {
        let topology = source.topology
        let sizes = Set(topology.regions.map(\.nodes.count))
        guard sizes.count == 1, let nodes = sizes.first, nodes <= DemoTopology.nodesMax,
            topology.regions.count <= DemoTopology.regionsMax
        else {
            throw UsageError(
                "a play has up to \(DemoTopology.regionsMax) regions of one size, "
                    + "with up to \(DemoTopology.nodesMax) nodes each",
                hint: "Choose another topology, such as three-regions or five-regions."
            )
        }
        self.header = [
            "title": "A play", "regions": .strings(topology.regions.map(\.name)),
            "nodes": .integer(nodes), "seed": 1, "replication": "aws-tail",
        ]
        for entry in try DemoScript.parseDocument(source.bytes, path: topology.path).entries {
            if DemoTopology.simulatedKeys.contains(entry.key) {
                self.header[entry.key] = JSONValue(entry.value)
            } else if !["name", "regions"].contains(entry.key) {
                self.ignoredKeys.append(entry.key)
            }
        }
        // Without a distance between zones, Raft's messages would take no time to speak of.
        self.header["network"] = (self.header["network"] ?? [:]).addingMembers(["zones": "0.5ms"])
        self.header["tables"] = [["name": "pages", "key": "id"]]
        self.header["setup"] = ["INSERT INTO pages VALUE {'id': 'home', 'hits': 0}"]
    }

    /// Opens a demo file, and gives each step the time at which it runs in simulation.
    @MainLoop public init(demo yaml: [UInt8], path: String) async throws {
        let root = try DemoScript.parseDocument(yaml, path: path)
        let script = try DemoScript(root, path: path, simulatedBy: "atoll play")
        let player = ScriptPlayer(simulating: script)
        try await player.play()
        let keys = (JSONValue(root).members ?? []).filter { !["steps", "next"].contains($0.name) }
        self.header = JSONValue.object(keys).addingMembers(["seed": 1])
        let roundUp = { (time: Nanoseconds) in (time + 999) / 1_000 * 1_000 }
        for (node, performed) in zip(root["steps"]?.elements ?? [], player.performed) {
            guard node["show"] == nil, node["wait"] == nil else { continue }
            // The user may change the past, after which other results are right.
            let members = JSONValue(node).members?.filter {
                !["at", "expect", "until"].contains($0.name)
            }
            self.steps.append(Step(at: roundUp(performed.at), body: .object(members ?? [])))
        }
        self.end = roundUp(player.elapsed)
        guard self.end <= DemoScriptReader.timeMax else {
            let limit = DisplayFormat.duration(DemoScriptReader.timeMax)
            throw UsageError(
                "\(path) takes longer than a play's \(limit)",
                hint: "Shorten its waits."
            )
        }
    }
}
