import EventLoop
public import JSON
import Topology
import UserText

/// The contents of `cluster.json`.
///
/// Commands use it to find the supervisor, and the next start to learn which nodes have run before.
public struct ClusterState: Equatable, Sendable {
    /// The supervisor's lifecycle phase.
    public enum Phase: String, Sendable {
        case starting, ready, stopped, failed
        /// The directory is a copy of a cluster that had not been stopped; never written to disk.
        case copied
    }

    public struct Node: Equatable, Sendable {
        public var name: String
        public var region: String
        public var zone: String
        public var port: UInt16
        public var pid: Int32?

        public init(name: String, region: String, zone: String, port: UInt16, pid: Int32?) {
            self.name = name
            self.region = region
            self.zone = zone
            self.port = port
            self.pid = pid
        }
    }

    public struct Region: Equatable, Sendable {
        public var name: String
        public var port: UInt16

        public init(name: String, port: UInt16) {
            self.name = name
            self.port = port
        }
    }

    /// A DAX cluster.
    public struct DaxCluster: Equatable, Sendable {
        public var name: String
        public var region: String
        /// The discovery port, on which every node listens.
        public var port: UInt16
        public var nodes: [Node]

        public init(name: String, region: String, port: UInt16, nodes: [Node]) {
            self.name = name
            self.region = region
            self.port = port
            self.nodes = nodes
        }
    }

    public var name: String
    /// The cluster's directory, without links.
    public var directory: String
    public var phase: Phase
    /// The supervisor's process ID in its own namespace; see ``localPID``.
    public var pid: Int32
    /// The supervisor's start time, which reveals a reused process ID if there is no ``owner``.
    public var pidStartTime: UInt64
    /// The machine's boot id; empty if it is unavailable.
    public var boot = ProcessTable.bootID
    public var controlPort: UInt16 = 0
    public var gatewayPort: UInt16 = 0
    public var gatewayPid: Int32?
    public var portOffset = 0
    /// The topology that the user specified.
    public var topology = ""
    public var regions: [Region] = []
    public var nodes: [Node] = []
    /// Why the start failed, when it did.
    public var failure: String?
    /// Why the history that was recorded has no final states, when it has none.
    public var historyGap: String?
    /// The directory's inode, which distinguishes a moved directory from a copy.
    public var inode: String?
    public var dax: [DaxCluster] = []
    /// The ports of the global endpoint's proxy and name server, if any.
    public var globalPort: UInt16?
    public var dnsPort: UInt16?
    /// The `atoll up` options needed to restart the cluster with the same behavior.
    public var options: [String] = []
    /// The `atoll local` command line that started the cluster, if one did.
    public var localCommand: String?
    /// The supervisor's identity; nil if the file system gave its lock no ID.
    public var owner: SupervisorIdentity?
    /// The latest unplanned exits of the processes that this supervisor started.
    public var unplannedExits: [UnplannedExit] = []
}

extension ClusterState {
    /// Creates the initial state of a supervised cluster, without ports or nodes.
    public init(_ name: String, in directory: ClusterDirectory, _ phase: Phase, pid: Int32) {
        self.init(
            name: name,
            directory: Files.resolvingSymlinks(directory.path),
            phase: phase,
            pid: pid,
            pidStartTime: ProcessTable.startTime(of: pid),
            inode: Files.inode(directory.path)
        )
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "name": .string(self.name), "directory": .string(self.directory),
            "phase": .string(self.phase.rawValue),
            "pid": .integer(self.pid), "pidStartTime": .integer(self.pidStartTime),
            "boot": .string(self.boot),
            "controlPort": .integer(self.controlPort), "gatewayPort": .integer(self.gatewayPort),
            "gatewayPid": self.gatewayPid.map { .integer($0) } ?? .null,
            "portOffset": .integer(self.portOffset), "topology": .string(self.topology),
            "failure": self.failure.map { .string($0) } ?? .null,
            "historyGap": self.historyGap.map { .string($0) } ?? .null,
            "inode": self.inode.map { .string($0) } ?? .null,
            "regions": .array(
                self.regions.map { ["name": .string($0.name), "port": .integer($0.port)] }
            ),
            "nodes": .array(self.nodes.map(\.json)),
        ]
        json["globalPort"] = self.globalPort.map { .integer($0) }
        json["dnsPort"] = self.dnsPort.map { .integer($0) }
        if !self.options.isEmpty { json["options"] = .array(self.options.map { .string($0) }) }
        json["localCommand"] = self.localCommand.map { .string($0) }
        json["owner"] = self.owner?.json
        if !self.dax.isEmpty { json["dax"] = .array(self.dax.map(\.json)) }
        if !self.unplannedExits.isEmpty { json["exits"] = JSONValue(encoding: self.unplannedExits) }
        return json
    }

    /// Nil when the text is not what ``json`` writes.
    public init?(json: JSONValue) {
        guard let name = json["name"]?.string,
            let phase = json["phase"]?.string.flatMap(Phase.init(rawValue:)),
            let pid = json["pid"]?.int, let controlPort = json["controlPort"]?.int,
            let gatewayPort = json["gatewayPort"]?.int, let regions = json["regions"]?.array,
            let nodes = json["nodes"]?.array
        else { return nil }
        self.init(
            name: name,
            directory: json["directory"]?.string ?? "",
            phase: phase,
            pid: Int32(truncatingIfNeeded: pid),
            pidStartTime: json["pidStartTime"]?.uint64 ?? 0,
            boot: json["boot"]?.string ?? "",
            controlPort: UInt16(truncatingIfNeeded: controlPort),
            gatewayPort: UInt16(truncatingIfNeeded: gatewayPort),
            gatewayPid: json["gatewayPid"]?.int.map { Int32(truncatingIfNeeded: $0) },
            portOffset: json["portOffset"]?.int ?? 0,
            topology: json["topology"]?.string ?? "",
            regions: regions.compactMap(Region.init(json:)),
            nodes: nodes.compactMap(Node.init(json:)),
            failure: json["failure"]?.string,
            historyGap: json["historyGap"]?.string,
            inode: json["inode"]?.string,
            dax: json.arrayMember("dax").compactMap(DaxCluster.init(json:)),
            globalPort: json["globalPort"]?.int.map { UInt16(truncatingIfNeeded: $0) },
            dnsPort: json["dnsPort"]?.int.map { UInt16(truncatingIfNeeded: $0) },
            options: json.stringArrayMember("options"),
            localCommand: json["localCommand"]?.string,
            owner: json["owner"].flatMap(SupervisorIdentity.init(json:)),
            unplannedExits: json.arrayMember("exits").compactMap { try? $0.decoded() }
        )
    }

    /// The serialized file contents.
    public var text: [UInt8] { Array(self.json.prettyPrinted().utf8) + [0x0A] }

    /// Reads the state file; nil if it is missing or unreadable.
    public static func read(from directory: ClusterDirectory) -> ClusterState? {
        guard let bytes = try? Files.read(directory.stateFile),
            let json = try? JSONValue(parsing: bytes), var state = ClusterState(json: json)
        else { return nil }
        // The first release did not record the directory, and a container may mount it elsewhere.
        if state.directory.isEmpty || state.owner?.holdsLock(on: directory.path) == true {
            state.directory = Files.resolvingSymlinks(directory.path)
        }
        // If the original is gone, it was moved here after a crash, possibly from another disk.
        let original = ClusterDirectory(path: state.directory)
        if state.phase == .starting || state.phase == .ready,
            state.directory != Files.resolvingSymlinks(directory.path),
            state.inode == nil || state.inode != Files.inode(directory.path),
            state.isRunning || Files.exists(original.stateFile)
        {
            state.phase = .copied
        }
        return state
    }

    /// Whether the machine went down while the cluster was running.
    public var wasInterruptedByReboot: Bool {
        (self.phase == .starting || self.phase == .ready) && !self.boot.isEmpty
            && self.boot != ProcessTable.bootID
    }

    /// The command that starts the cluster again.
    public var startCommand: String {
        if let command = self.localCommand { return command }
        let isDefault = self.topology.hasSuffix("/topologies/\(StartCommand.defaultTopology).yaml")
        let options = self.options.map { " " + TextEscaper.quoteForShell($0) }.joined()
        if isDefault, self.name == StartCommand.defaultTopology, self.portOffset == 0 {
            return "atoll up" + options
        }
        let offset = self.portOffset == 0 ? "" : " --port-offset \(self.portOffset)"
        // Plain `atoll up` resumes the project's cluster.
        if self.name == "atoll" { return "atoll up" + offset + options }
        let isBuiltIn = self.topology.hasPrefix(BuiltInFiles.topologies + "/")
        let builtInName = self.topology.dropFirst(BuiltInFiles.topologies.count + 1)
            .dropLast(".yaml".count)
        let topology = isBuiltIn ? String(builtInName) : self.topology
        return "atoll up \(TextEscaper.quoteForShell(topology)) --cluster \(self.name)"
            + offset + options
    }
}

extension ClusterState.Region {
    fileprivate init?(json: JSONValue) {
        guard let name = json["name"]?.string, let port = json["port"]?.int else { return nil }
        self.init(name: name, port: UInt16(truncatingIfNeeded: port))
    }
}

extension ClusterState.DaxCluster {
    fileprivate var json: JSONValue {
        [
            "name": .string(self.name), "region": .string(self.region), "port": .integer(self.port),
            "nodes": .array(self.nodes.map(\.json)),
        ]
    }

    fileprivate init?(json: JSONValue) {
        guard let name = json["name"]?.string, let port = json["port"]?.int else { return nil }
        self.init(
            name: name,
            region: json["region"]?.string ?? "",
            port: UInt16(truncatingIfNeeded: port),
            nodes: json.arrayMember("nodes").compactMap(ClusterState.Node.init(json:))
        )
    }
}

extension ClusterState.Node {
    fileprivate var json: JSONValue {
        [
            "name": .string(self.name), "region": .string(self.region), "zone": .string(self.zone),
            "port": .integer(self.port), "pid": self.pid.map { .integer($0) } ?? .null,
        ]
    }

    fileprivate init?(json: JSONValue) {
        guard let name = json["name"]?.string, let port = json["port"]?.int else { return nil }
        self.init(
            name: name,
            region: json["region"]?.string ?? "",
            zone: json["zone"]?.string ?? "",
            port: UInt16(truncatingIfNeeded: port),
            pid: json["pid"]?.int.map { Int32(truncatingIfNeeded: $0) }
        )
    }
}

extension ClusterState {
    /// The gateway's URL.
    public var clientAddress: String {
        let file = ClusterDirectory(path: self.directory).topologyFile
        let tls = (try? Topology.load(nameOrPath: file, defaultName: "atoll"))?.security.tls
        return "\(tls == .required ? "https" : "http")://127.0.0.1:\(self.gatewayPort)"
    }

    /// Restricts connections to this user's processes if the cluster has `inside: closed`.
    public func applyInternalAccessPolicy() {
        // The key file exists only with that setting.
        guard Files.exists(ClusterDirectory(path: self.directory).clusterKey) else { return }
        OutboundConnectionPolicy.restrictToOwnUser()
    }

    /// Whether agents run the nodes, which then outlive the supervisor.
    public var isAttached: Bool { self.options.contains("--attach") }
}
