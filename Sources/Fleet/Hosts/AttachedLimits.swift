public import CommandKit
import HTTP
import Topology

/// What takes one machine, and is refused where nodes run on others; each with what to do instead.
public enum AttachedLimits {
    private static let elsewhere = "the nodes of this cluster run on other hosts"

    /// Holds `--attach` against the topology and the other options of a start.
    static func check(_ command: ParsedCommand, _ topology: Topology) throws(ClusterError) {
        let start = StartCommand(command)
        guard command.has("--attach") == topology.hasHosts else {
            throw topology.hasHosts
                ? ClusterError(
                    "\(topology.path) names hosts, on which agents keep its nodes",
                    hint: "Join them: \(start.line(adding: [("--attach", "")])); or leave out "
                        + "'hosts', to run all here."
                )
                : ClusterError(
                    "\(topology.path) names no hosts to attach to",
                    hint: "Write 'hosts:' into it; topologies/three-hosts.yaml shows how."
                )
        }
        guard topology.hasHosts else { return }
        let ways: KeyValuePairs = [
            "--replication": "Write 'replication' into the topology that all hosts have.",
            "--time": "Write 'time' into the topology that all hosts have.",
            "--traces": "Nodes send spans only to a collector on the machine of a whole cluster.",
            "--snapshot": "Put copies of the agents' folders back, while all are stopped.",
            "--fresh-region": "All regions can begin anew together: --fresh",
        ]
        guard let (option, way) = ways.first(where: { command.has($0.key) }) else { return }
        throw ClusterError("\(option) does not reach nodes that run on other hosts", hint: way)
    }

    /// Of an order to the control API; nil for one that can be carried out.
    static func refusal(of path: String) -> ControlAnswer? {
        let way: String
        switch path {
        case "/v1/plan", "/v1/change":
            way =
                "Give all agents the new topology and restart them one by one; its nodes must "
                + "stay the same."
        case "/v1/upgrade": way = "Restart the agents one by one with the other binary."
        case "/v1/snapshot/save", "/v1/snapshot/load":
            way = "Stop all agents and copy their folders; for empty tables attach with --fresh."
        default: return nil
        }
        return .error(409, "\(self.elsewhere), where that is not up to this supervisor", hint: way)
    }

    /// Why one of the operations on backups, exports and imports cannot be; nil for those that can.
    static func refusal(ofOperation name: String, _ input: JSONValue) -> String? {
        let recovery = input["PointInTimeRecoverySpecification"]?["PointInTimeRecoveryEnabled"]
        guard !name.hasPrefix("Describe"), !name.hasPrefix("List"), recovery != false else {
            return nil
        }
        return "\(name) needs a disk that all nodes share, and \(self.elsewhere)."
    }

    /// Of a trigger that runs a command or writes a file.
    public static let function = ClusterError(
        "\(elsewhere), and could neither run a command of this machine nor write its files",
        hint: "Read the table's stream with an SDK instead."
    )
}
