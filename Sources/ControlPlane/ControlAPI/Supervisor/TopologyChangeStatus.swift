import HTTP
public import JSON

extension SupervisorAPI {
    public static let change = Route<TopologyChangeQuery, TopologyChangeStatus?>(
        .get,
        "/v1/change",
        "Reports a membership change; the response is null if there has been none."
    )
    public static let planChange = Route<TopologyChangeSpec, TopologyChangePreview>(
        .post,
        "/v1/plan",
        "Reports what a membership change would do, without starting it."
    )
    public static let startChange = Route<TopologyChangeSpec, TopologyChangePreview>(
        .post,
        "/v1/change",
        "Adds or removes nodes or a region, replaces a node, or applies a topology file."
    )
}

public struct TopologyChangeQuery: ControlAPIMessage {
    /// Nil selects the latest change.
    @OmitIfNil public var id: String?
    public init() {}
}

public struct TopologyChangeSpec: ControlAPIMessage {
    /// `add`, `remove`, `replace`, `add-region`, `remove-region` or `file`.
    @OmitIfNil public var kind: String?
    /// For `add`, `add-region` and `remove-region`.
    @OmitIfNil public var region: String?
    /// The number of new nodes: by default 1 for `add`, and the first region's for `add-region`.
    @OmitIfNil public var count: Int?
    @OmitIfNil public var zone: String?
    /// For `add-region`: the round trip to each other region, such as `70ms`.
    @OmitIfNil public var roundTrip: String?
    /// For `remove` and `replace`.
    @OmitIfNil public var node: String?
    /// For `file`: its path and its contents.
    @OmitIfNil public var path: String?
    @OmitIfNil public var text: String?
    /// For `file` and `add-region`: whether new regions get replicas (the default).
    @OmitIfNil public var replicas: Bool?
    public init() {}
}

/// The planned effects of a change, which are also the error's details if it is rejected.
public struct TopologyChangePreview: ControlAPIMessage {
    public struct Difference: ControlAPIMessage {
        public var what = ""
        public var now = ""
        public var wished = ""
        public var steps = ""
        public init() {}
    }

    public struct RejectionDetail: ControlAPIMessage {
        public var reason = ""
        public var wayOut = ""
        public init() {}
    }

    public var differences: [Difference] = []
    public var moves: [TopologyChangeStatus.ReplicaMoveCounts] = []
    public var refusals: [RejectionDetail] = []
    /// The change that is in progress.
    public var change: TopologyChangeStatus?
    public init() {}
}

public struct TopologyChangeStatus: ControlAPIMessage {
    /// The replicas that move within one region.
    public struct ReplicaMoveCounts: ControlAPIMessage {
        public var region = ""
        public var replicas = 0
        /// The replicas of each partition after the change, which a small region's size limits.
        public var replicasPerPartition: Int?
        /// The moves that the hash ring requires, and that an even distribution would.
        public var byRing = 0
        public var ideal = 0
        public var moved = 0
        public var left = 0
        public var undone = 0
        public var bytes: UInt64 = 0
        public init() {}
    }

    public struct Node: ControlAPIMessage {
        public var name = ""
        public var standing = ""
        /// The node's replicas before the change and after it.
        public var before: Int?
        public var replicas: Int?
        public var leads: Int?
        public init() {}
    }

    public var id = 0
    public var title = ""
    /// `underWay`, `proving`, `done`, `unproved` or `failed`.
    public var state = ""
    /// Whether an earlier supervisor began the change, so that the counts are partial.
    public var resumed = false
    public var elapsedMs: UInt64 = 0
    public var progress: [String] = []
    public var waitsFor: [String] = []
    public var failures: [String] = []
    /// The joining nodes that a later request removed.
    public var calledBack: [String] = []
    public var moves: [ReplicaMoveCounts] = []
    public var nodes: [Node] = []
    public var proof: [FaultEffectMeasurement] = []
    public init() {}

    public var isInProgress: Bool { self.state == "underWay" || self.state == "proving" }
}
