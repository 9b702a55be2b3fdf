public import JSON
public import Topology

/// What an agent says of itself and of its node, to its supervisor and to other agents.
public struct AgentReport: Equatable, Sendable {
    /// A process of the node.
    public struct Process: Equatable, Sendable {
        /// No other has it: process ids repeat, in containers at once.
        public var id: String
        public var pid: Int32
        public var isFrozen = false

        public init(id: String, pid: Int32) {
            self.id = id
            self.pid = pid
        }
    }

    /// Of the nodes that its topology has: ``shape(of:)``.
    public var shape = ""
    /// A digest of its topology's file.
    public var file = ""
    /// Of the keys of KMS that it has: ``SavedKeys/savedAt``.
    public var keysAt: UInt64 = 0
    /// Names its disk; one that is lost comes back under another name.
    public var disk = ""
    /// The disks that the cluster was founded with, by node; nil before.
    public var founders: [String]?
    /// What it knows of the starts of its region's other nodes.
    public var starts: JSONValue?
    public var process: Process?
    /// When that was started, on ``clock``, if there had been one before.
    public var resumedAt: UInt64?
    /// Why there is no process: what it waits for, or how the last one has ended.
    public var absence: String?
    public var isDamaged = false
    /// Changes whenever it has undone faults on its node by itself.
    public var healings = 0
    /// The clock that its node measures by, and its host's time of day; in nanoseconds.
    public var clock: UInt64 = 0
    public var wall: UInt64 = 0
    /// It has agreed on that clock, which stays from then on.
    public var isClockSet = false

    public init() {}

    public init?(_ json: JSONValue) {
        // Differences of clocks must be numbers with a sign.
        guard let shape = json["shape"]?.string, let disk = json["disk"]?.string,
            let clock = json["clockNs"]?.int, let wall = json["wallNs"]?.int, min(clock, wall) >= 0
        else { return nil }
        (self.shape, self.disk, self.clock, self.wall) = (shape, disk, UInt64(clock), UInt64(wall))
        self.file = json["file"]?.string ?? ""
        self.keysAt = json["keysAtNs"]?.uint64 ?? 0
        self.founders = json["founders"]?.array?.map { $0.string ?? "" }
        (self.starts, self.resumedAt) = (json["starts"], json["resumedAtNs"]?.uint64)
        self.absence = json["absence"]?.string
        self.isDamaged = json["isDamaged"]?.bool ?? false
        self.healings = json["healings"]?.int ?? 0
        self.isClockSet = json["isClockSet"]?.bool ?? false
        guard let id = json["process"]?.string, let pid = json["pid"]?.int else { return }
        self.process = Process(id: id, pid: Int32(clamping: pid))
        self.process?.isFrozen = json["isFrozen"]?.bool ?? false
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "shape": .string(self.shape), "file": .string(self.file),
            "keysAtNs": .integer(self.keysAt),
            "disk": .string(self.disk), "isDamaged": .bool(self.isDamaged),
            "clockNs": .integer(self.clock), "wallNs": .integer(self.wall),
            "isClockSet": .bool(self.isClockSet), "healings": .integer(self.healings),
        ]
        json["founders"] = self.founders.map { .array($0.map { .string($0) }) }
        json["starts"] = self.starts
        json["resumedAtNs"] = self.resumedAt.map { .integer($0) }
        json["absence"] = self.absence.map { .string($0) }
        json["process"] = self.process.map { .string($0.id) }
        json["pid"] = self.process.map { .integer($0.pid) }
        json["isFrozen"] = self.process.map { .bool($0.isFrozen) }
        return json
    }

    /// Equal for topologies whose nodes can be one cluster: the same name, nodes and copies.
    public static func shape(of topology: Topology) -> String {
        let words = [topology.name, "\(topology.replicationFactor)"] + topology.nodes.map(\.name)
        return TopologyFiles.digest(Array(words.joined(separator: " ").utf8))
    }

    /// What is said of an agent whose shape is another.
    public static let otherShape =
        "has a topology with a different name, nodes or replication factor"
    /// What is said before the name of the one that it obeys.
    public static let otherSupervisor = "obeys another supervisor: "
}
