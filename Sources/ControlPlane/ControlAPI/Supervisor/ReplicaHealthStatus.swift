import HTTP

extension SupervisorAPI {
    public static let copies = Route<NoParameters, ReplicaHealthStatus>(
        .get,
        "/v1/copies",
        "Reports how many replicas of each node are in sync."
    )
}

public struct ReplicaHealthStatus: ControlAPIMessage {
    public struct Node: ControlAPIMessage {
        public var name = ""
        public var region = ""
        /// Nil if the node does not respond.
        public var copies: RebuildProgress?
        /// The faults that keep the node from running.
        public var heldBy: [String] = []
        public init() {}
    }

    public var nodes: [Node] = []
    public var leaderless: [LeaderlessPartitions] = []
    public init() {}
}

/// How many of the replicas that are placed on a node are in sync.
public struct RebuildProgress: ControlAPIMessage, Equatable {
    public var placed = 0
    public var whole = 0
    /// The replicas that are being rebuilt; the rest lag or have no leader.
    public var refilling = 0
    public var bytes: UInt64 = 0
    public var bytesWhole: UInt64 = 0
    public init() {}

    public var isInSync: Bool { self.placed > 0 && self.whole >= self.placed }
    public var text: String { "\(self.whole) of \(self.placed) replicas in sync" }
}

/// The partitions of one region that lack a leader for the same reason.
public struct LeaderlessPartitions: ControlAPIMessage {
    public var region = ""
    public var count = 0
    /// The first 1,000.
    public var partitions: [String] = []
    public var forMs: UInt64?
    /// Whether too many disks are lost for a leader ever to be elected.
    public var lost = false
    public var lostDisks: [String] = []
    public var text = ""
    public var hint: String?
    public init() {}
}
