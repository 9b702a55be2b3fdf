public import JSON
public import Topology

/// The state of an agent and its node, as reported to the supervisor and to other agents.
public struct AgentReport: ControlAPIMessage, Equatable {
    /// A process of the node.
    public struct NodeProcessInfo: Equatable, Sendable {
        /// A unique ID; process IDs repeat, and in containers they do so immediately.
        public var id: String
        public var pid: Int32
        public var isFrozen = false

        public init(id: String, pid: Int32) {
            self.id = id
            self.pid = pid
        }
    }

    /// The digest of the nodes in the agent's topology, from ``topologyDigest(of:)``.
    public var shape = ""
    /// The digest of the agent's topology file.
    public var file = ""
    /// The ``KMSKeyState/savedAt`` of the agent's KMS keys.
    public var keysAtNs: UInt64 = 0
    /// The ID of the node's disk; a replaced disk gets a new ID.
    public var disk = ""
    /// The disk IDs with which the cluster was bootstrapped, by node; nil before that.
    @OmitIfNil public var founders: [String]?
    /// The starts of the region's other nodes that the agent has recorded.
    @OmitIfNil public var starts: JSONValue?
    /// The members of ``nodeProcess``.
    @OmitIfNil private var process: String?
    @OmitIfNil private var pid: Int32?
    @OmitIfNil private var isFrozen: Bool?
    /// When the process started, on ``clockNs``; nil unless it had a predecessor.
    @OmitIfNil public var resumedAtNs: UInt64?
    /// Why there is no process: what the agent is waiting for, or how the last one exited.
    @OmitIfNil public var absence: String?
    public var isDamaged = false
    /// Changes whenever the agent heals its node's faults by itself.
    public var healings = 0
    /// The node's measurement clock and the host's wall clock, in nanoseconds.
    public var clockNs: UInt64 = 0
    public var wallNs: UInt64 = 0
    /// Whether the agents have agreed on the measurement clock, which is then fixed.
    public var isClockSet = false
    /// In the response to an order: what the agent could not do.
    @OmitIfNil public var error: String?

    public init() {}

    /// Decodes a response; nil also if a clock is too large for a signed difference.
    public init?(response json: JSONValue?) {
        guard let report = try? json?.decoded(as: Self.self),
            max(report.clockNs, report.wallNs) <= Int64.max
        else { return nil }
        self = report
    }

    public var nodeProcess: NodeProcessInfo? {
        get {
            guard let id = self.process, let pid = self.pid else { return nil }
            var process = NodeProcessInfo(id: id, pid: pid)
            process.isFrozen = self.isFrozen ?? false
            return process
        }
        set {
            (self.process, self.pid) = (newValue?.id, newValue?.pid)
            self.isFrozen = newValue?.isFrozen
        }
    }

    /// Returns a digest of the name, nodes and replication factor, which all hosts must share.
    public static func topologyDigest(of topology: Topology) -> String {
        let words = [topology.name, "\(topology.replicationFactor)"] + topology.nodes.map(\.name)
        return TopologyFiles.digest(Array(words.joined(separator: " ").utf8))
    }

    /// The error of an agent whose topology has another digest.
    public static let topologyMismatch =
        "has a topology with a different name, nodes or replication factor"
    /// The prefix of the error that names the supervisor to which an agent is attached.
    public static let otherSupervisor = "obeys another supervisor: "
}
