import HTTP
public import JSON

extension NodeAPI {
    public static let copies = Route<ReplicaHealthRequest, ReplicaHealth>(
        .get,
        "/_atoll/copies",
        "Reports which replicas are in sync."
    )
    public static let ring = Route<HashRingRequest, HashRingStatus>(
        .get,
        "/_atoll/ring",
        "Reports the progress of rebalancing."
    )
    public static let reload = Route<NoParameters, MembershipReloadResult>(
        .post,
        "/_atoll/reload",
        "Rereads the membership and the topology."
    )
    public static let drain = Route<DrainRequest, LeaderDrainStatus>(
        .post,
        "/_atoll/relief",
        "Moves leadership off a node for a time."
    )

    /// Each member is a comma-separated list.
    public struct ReplicaHealthRequest: ControlAPIMessage {
        /// Adds `endangered`: the groups that would be lost with these nodes' disks.
        @OmitIfNil public var losing: String?
        /// The nodes that respond, as `NODE:INCARNATION`.
        @OmitIfNil public var alive: String?
        /// Adds `accounts` of the groups with these ids.
        @OmitIfNil public var groups: String?
        public init() {}
    }

    public struct ReplicaHealth: ControlAPIMessage {
        public var incarnation: UInt32 = 0
        public var catalogVersion: UInt64 = 0
        public var groups: [UInt64] = []
        public var led: [UInt64] = []
        public var refills: [NodeRebuild] = []
        @OmitIfNil public var endangered: AtRiskGroups?
        @OmitIfNil public var accounts: [GroupLeaderStatus]?
        public init() {}

        public struct NodeRebuild: ControlAPIMessage {
            public var node = ""
            public var incarnation: UInt32 = 0
            public var placed = 0
            public var sealed = 0
            public var whole = 0
            public var refilling = 0
            public var bytes: UInt64 = 0
            public var bytesWhole: UInt64 = 0
            public init() {}
        }

        public struct AtRiskGroups: ControlAPIMessage {
            public var count = 0
            /// The first 20.
            public var groups: [AtRiskGroup] = []
            public init() {}
        }

        public struct AtRiskGroup: ControlAPIMessage {
            public var id: UInt64 = 0
            public var name = ""
            public var items: UInt64 = 0
            public var changing = false
            public var left = 0
            public var needed = 0
            public var lacking: [UnavailableReplica] = []
            public init() {}
        }

        public struct UnavailableReplica: ControlAPIMessage {
            public var node = ""
            public var condition = ""
            public init() {}
        }

        public struct GroupLeaderStatus: ControlAPIMessage {
            public var id: UInt64 = 0
            public var name = ""
            public var leader: String?
            public var silentMs: UInt64?
            public var held = false
            public var voters: [Voter] = []
            public init() {}
        }

        public struct Voter: ControlAPIMessage {
            public var node = ""
            public var incarnation: UInt32 = 0
            public init() {}
        }
    }

    public struct HashRingRequest: ControlAPIMessage {
        /// `all` adds the placement of each group.
        @OmitIfNil public var groups: String?
        public init() {}
    }

    public struct HashRingStatus: ControlAPIMessage {
        public var pid: Int32 = 0
        public var adoptedVersion: UInt64 = 0
        public var catalogVersion: UInt64 = 0
        public var leadsCatalog = false
        public var atRest = false
        public var movesDone: UInt64 = 0
        public var movesUndone: UInt64 = 0
        public var movesLeft = 0
        public var bytesReceived: UInt64 = 0
        public var leadsForOthers = 0
        public var mayStop = false
        public var leads = 0
        public var heardByAll = false
        public var waitsFor: [String] = []
        public var members: [Member] = []
        @OmitIfNil public var groups: [RaftGroupNodes]?
        public init() {}

        public struct Member: ControlAPIMessage {
            public var id: UInt16 = 0
            public var phase = ""
            public var replicas = 0
            public var votes = false
            public var preferred = 0
            public init() {}
        }

        public struct RaftGroupNodes: ControlAPIMessage {
            public var token: UInt64 = 0
            public var nodes: [UInt16] = []
            public init() {}
        }
    }

    public struct MembershipReloadResult: ControlAPIMessage {
        public var version: UInt64 = 0
        public init() {}
    }

    public struct DrainRequest: ControlAPIMessage {
        public var node = ""
        /// The duration; zero ends a drain.
        public var ms: UInt64 = 0
        public init() {}
    }

    public struct LeaderDrainStatus: ControlAPIMessage {
        /// The number of groups whose leadership this node can still transfer.
        public var leading = 0
        public init() {}
    }
}
