public import CommandKit
public import ControlAPI
public import JSON
public import Topology

/// What takes one machine, and is refused where nodes run on others; each with what to do instead.
public enum AttachedLimits {
    private static let elsewhere = "the nodes of this cluster run on other hosts"

    /// Holds `--attach` against the topology and the other options of a start.
    public static func check(_ command: ParsedCommand, _ topology: Topology) throws(ClusterError) {
        let start = StartCommand(command)
        guard command.has("--attach") == topology.hasHosts else {
            throw topology.hasHosts
                ? ClusterError(
                    "\(topology.path) lists hosts, so agents run its nodes",
                    hint: "Attach to them: \(start.line(adding: [("--attach", "")])); or remove "
                        + "'hosts' to run all nodes on this machine."
                )
                : ClusterError(
                    "\(topology.path) lists no hosts to attach to",
                    hint: "Add 'hosts:' to it; see topologies/three-hosts.yaml for an example."
                )
        }
        guard topology.hasHosts else { return }
        let ways: KeyValuePairs = [
            "--replication": "Set 'replication' in the topology file on every host.",
            "--time": "Set 'time' in the topology file on every host.",
            "--immediate": "Set 'immediate: true' in the topology file on every host.",
            "--traces": "Tracing requires a cluster that runs on one machine.",
            "--snapshot": "Stop all agents and restore copies of their data directories.",
            "--fresh-region": "You can only erase all regions together: --fresh",
        ]
        guard let (option, way) = ways.first(where: { command.has($0.key) }) else { return }
        throw ClusterError("\(option) is not supported when nodes run on other hosts", hint: way)
    }

    /// Of an order to the control API; nil for one that can be carried out.
    public static func refusal(of path: String) -> APIError? {
        let way: String
        switch path {
        case SupervisorAPI.planChange.path, SupervisorAPI.startChange.path:
            way =
                "Copy the new topology to all agents and restart them one by one; the list of "
                + "nodes must stay the same."
        case SupervisorAPI.upgrade.path: way = "Restart the agents one by one with the new binary."
        case SupervisorAPI.saveSnapshot.path, SupervisorAPI.loadSnapshot.path:
            way =
                "Stop all agents and copy their data directories; to erase all data, attach "
                + "with --fresh."
        default: return nil
        }
        return APIError(409, "this command is not supported because \(self.elsewhere)", hint: way)
    }

    /// Why one of the operations on backups, exports and imports cannot be; nil for those that can.
    public static func refusal(ofOperation name: String, _ input: JSONValue) -> String? {
        let recovery = input["PointInTimeRecoverySpecification"]?["PointInTimeRecoveryEnabled"]
        guard !name.hasPrefix("Describe"), !name.hasPrefix("List"), recovery != false else {
            return nil
        }
        return "\(name) needs a disk that all nodes share, and \(self.elsewhere)."
    }

    /// Of a trigger that runs a command or writes a file.
    public static let function = ClusterError(
        "\(elsewhere), so they cannot run commands or write files on this machine",
        hint: "Read the table's stream with an SDK instead."
    )
}
