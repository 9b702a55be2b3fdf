import CommandKit
import ControlAPI
import EventLoop
import Primitives
import Topology

/// What `atoll agent` is told.
struct AgentSettings: Sendable {
    let topology: Topology
    let text: [UInt8]
    let node: Topology.Node
    let portOffset: Int
    let address: ListenAddress
    /// How long faults hold without a word of their supervisor.
    let patience: Nanoseconds
    let shape: String
    let fileDigest: String

    init(_ command: ParsedCommand) throws(ClusterError) {
        let source = try TopologySource.named(command.positionals[0])
        self.topology = source.topology
        guard self.topology.hasHosts else {
            throw ClusterError(
                "\(self.topology.path) lists no hosts",
                hint: "Add 'hosts:' to it, or run all nodes on this machine: atoll up"
            )
        }
        self.text = source.bytes
        self.shape = AgentReport.shape(of: self.topology)
        self.fileDigest = source.digest
        self.node = try Self.node(command, self.topology)
        self.address = try Self.value("--listen", command, "0.0.0.0", ListenAddress.init)
        self.patience = try Self.value("--heal-after", command, "60s") { text in
            (try? Quantity.duration(text)).flatMap { $0 >= .seconds(1) ? $0 : nil }
        }
        let ports = self.topology.hosts(portOffset: 0).keys
        self.portOffset = try Self.value("--port-offset", command, "0") { text in
            Int32(text).map(Int.init).flatMap { offset in
                ports.allSatisfy { TopologyLimits.ports.contains(Int($0) + offset) } ? offset : nil
            }
        }
    }

    private static func value<Value>(
        _ option: String,
        _ command: ParsedCommand,
        _ standard: String,
        _ read: (String) -> Value?
    ) throws(ClusterError) -> Value {
        let text = command.value(option) ?? standard
        guard let value = read(text) else {
            throw ClusterError(
                "invalid value for \(option): \(text)",
                hint: "The default is \(standard); see: atoll agent --help"
            )
        }
        return value
    }

    private static func node(_ command: ParsedCommand, _ topology: Topology) throws(ClusterError)
        -> Topology.Node
    {
        let (name, host) = (command.value("--node"), command.value("--host"))
        let meant = topology.nodes.filter {
            name ?? $0.name == $0.name && host ?? $0.host == $0.host
        }
        guard meant.count != 1 else { return meant[0] }
        let asked = [name.map { "is named \($0)" }, host.map { "has the host \($0)" }]
            .compactMap { $0 }.joined(separator: " and ")
        let choice = (meant.isEmpty ? topology.nodes : meant).prefix(9).map(\.name)
        throw ClusterError(
            meant.isEmpty
                ? "no node of \(topology.path) \(asked)"
                : "an agent runs one node, but several nodes match",
            hint: "Specify --node with one of: \(choice.joined(separator: ", "))"
        )
    }

    /// Prints a line of the agent's log.
    func say(_ text: String) {
        Console().print("\(TimeText.moment(TimeText.now)) agent of \(self.node.name) \(text)\n")
    }

    private func moved(_ port: UInt16) -> UInt16 { UInt16(Int(port) + self.portOffset) }

    var port: UInt16 { self.moved(self.node.agentPort) }
    var clientPort: UInt16 { self.moved(self.node.clientPort) }
    var agentPorts: [UInt16] { self.topology.nodes.map { self.moved($0.agentPort) } }
    /// The nodes of its region, its own among them.
    var region: [Int] { self.topology.region(self.node.region).nodes.map { Int($0.index) } }

    /// Whom the agent talks to; its node is on its own host, whatever others call that.
    var hosts: [UInt16: String] {
        var hosts = self.topology.hosts(portOffset: self.portOffset)
        for port in [self.port, self.clientPort] {
            hosts[port] = (self.address.isEvery ? .loopback : self.address).text
        }
        return hosts
    }

    func nodeWords(in folder: AgentFolder, origin: UInt64, lastStart: UInt32) -> [String] {
        [
            "node", "--topology", folder.topologyFile, "--node", self.node.name, "--data",
            folder.data, "--cluster", self.topology.name, "--charter", folder.charterFile,
            "--port-offset", "\(self.portOffset)", "--listen", self.address.text, "--clock-origin",
            "\(origin)", "--founding", folder.word.founders?.first ?? "lost", "--last-start",
            "\(lastStart)", "--die-with-parent",
        ] + (folder.hasBegun ? [] : ["--bootstrap"])
    }
}
