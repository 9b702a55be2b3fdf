public import JSON
public import Topology

/// What an agent says of itself and of its node, to its supervisor and to other agents.
public struct AgentReport: Message, Equatable {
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
    public var keysAtNs: UInt64 = 0
    /// Names its disk; one that is lost comes back under another name.
    public var disk = ""
    /// The disks that the cluster was founded with, by node; nil before.
    @Omitted public var founders: [String]?
    /// What it knows of the starts of its region's other nodes.
    @Omitted public var starts: JSONValue?
    /// The members of ``nodeProcess``.
    @Omitted private var process: String?
    @Omitted private var pid: Int32?
    @Omitted private var isFrozen: Bool?
    /// When that was started, on ``clockNs``, if there had been one before.
    @Omitted public var resumedAtNs: UInt64?
    /// Why there is no process: what it waits for, or how the last one has ended.
    @Omitted public var absence: String?
    public var isDamaged = false
    /// Changes whenever it has undone faults on its node by itself.
    public var healings = 0
    /// The clock that its node measures by, and its host's time of day; in nanoseconds.
    public var clockNs: UInt64 = 0
    public var wallNs: UInt64 = 0
    /// It has agreed on that clock, which stays from then on.
    public var isClockSet = false
    /// In the response to an order: what the agent could not do.
    @Omitted public var error: String?

    public init() {}

    /// Decodes a response; nil also if a clock is too large for a signed difference.
    public init?(response json: JSONValue?) {
        guard let report = try? json?.decoded(as: Self.self),
            max(report.clockNs, report.wallNs) <= Int64.max
        else { return nil }
        self = report
    }

    public var nodeProcess: Process? {
        get {
            guard let id = self.process, let pid = self.pid else { return nil }
            var process = Process(id: id, pid: pid)
            process.isFrozen = self.isFrozen ?? false
            return process
        }
        set {
            (self.process, self.pid) = (newValue?.id, newValue?.pid)
            self.isFrozen = newValue?.isFrozen
        }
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
