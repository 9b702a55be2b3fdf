public import HTTP

extension ClusterState {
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
        if !self.dax.isEmpty { json["dax"] = .array(self.dax.map(\.json)) }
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
            dax: json.list("dax").compactMap(Cache.init(json:)),
            globalPort: json["globalPort"]?.int.map { UInt16(truncatingIfNeeded: $0) },
            dnsPort: json["dnsPort"]?.int.map { UInt16(truncatingIfNeeded: $0) },
            options: json.texts("options")
        )
    }

    /// As it stands in its file.
    public var text: [UInt8] { Array(self.json.pretty().utf8) + [0x0A] }

    /// Nil when there is none, or none that can be read.
    public static func read(from directory: ClusterDirectory) -> ClusterState? {
        guard let bytes = try? Files.read(directory.stateFile),
            let json = try? JSONValue(parsing: bytes), var state = ClusterState(json: json)
        else { return nil }
        // Where the original is gone, this is it: moved after a crash, maybe to another disk.
        let original = ClusterDirectory(path: state.directory)
        if state.phase == .starting || state.phase == .ready,
            state.directory != Files.withoutLinks(directory.path),
            state.inode == nil || state.inode != Files.inode(directory.path),
            state.isRunning || Files.exists(original.stateFile)
        {
            state.phase = .copied
        }
        return state
    }

    /// The machine went down, and nobody had stopped the cluster.
    public var wasCutOff: Bool {
        (self.phase == .starting || self.phase == .ready) && !self.boot.isEmpty
            && self.boot != ProcessTable.boot
    }

    /// The command that starts the cluster again.
    public var start: String {
        let isDefault = self.topology.hasSuffix("/topologies/\(UpCommand.defaultTopology).yaml")
        let options = self.options.map { " " + StartCommand.quoted($0) }.joined()
        if isDefault, self.name == UpCommand.defaultTopology, self.portOffset == 0 {
            return "atoll up" + options
        }
        return "atoll up \(StartCommand.quoted(self.topology)) --cluster \(self.name)"
            + (self.portOffset == 0 ? "" : " --port-offset \(self.portOffset)") + options
    }

    /// True while the supervisor that wrote this runs.
    public var isRunning: Bool {
        (self.phase == .starting || self.phase == .ready)
            && ProcessTable.isAlive(self.pid, startTime: self.pidStartTime)
    }
}

extension ClusterState.Region {
    fileprivate init?(json: JSONValue) {
        guard let name = json["name"]?.string, let port = json["port"]?.int else { return nil }
        self.init(name: name, port: UInt16(truncatingIfNeeded: port))
    }
}

extension ClusterState.Cache {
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
            nodes: json.list("nodes").compactMap(ClusterState.Node.init(json:))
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

extension ClusterDirectory {
    private static func checkStarted(_ names: [String]) throws(ClusterError) {
        guard let name = names.first(where: { Self(cluster: $0).isStarting }) else { return }
        throw ClusterError(
            "cluster \(name) is just being started, or stopped",
            hint: "Ask again in a moment."
        )
    }

    /// All clusters that run here.
    static var running: [ClusterState] {
        Files.names(in: self.root).compactMap { ClusterState.read(from: Self(cluster: $0)) }
            .filter(\.isRunning)
    }

    /// The cluster that a command means: the named one, or the only one that runs here.
    public static func running(named name: String?) throws(ClusterError) -> ClusterState {
        let state = try self.find(named: name)
        state.mindItsInside()
        return state
    }

    private static func find(named name: String?) throws(ClusterError) -> ClusterState {
        if let name {
            try self.checkStarted([name])
            guard let state = ClusterState.read(from: ClusterDirectory(cluster: name)) else {
                throw ClusterError(
                    "there is no cluster \(name) in \(self.root)",
                    hint: "Start it: atoll up --cluster \(name)"
                )
            }
            guard state.isRunning else {
                throw ClusterError(
                    "cluster \(name) is not running",
                    hint: "Start it: \(state.start)"
                )
            }
            return state
        }
        let states = self.running
        guard let state = states.first else {
            try self.checkStarted(Files.names(in: self.root))
            let others = Neighbours.running.map {
                "\($0.name) runs elsewhere: \($0.command("status")); "
            }
            throw ClusterError(
                "no cluster is running in \(self.root)",
                hint: others.isEmpty
                    ? "Start one: atoll up" : others.joined() + "or start one here: atoll up"
            )
        }
        guard states.count == 1 else {
            let names = states.map(\.name).joined(separator: ", ")
            throw ClusterError(
                "several clusters are running here: \(names)",
                hint: "Choose one: --cluster \(state.name)"
            )
        }
        return state
    }
}
