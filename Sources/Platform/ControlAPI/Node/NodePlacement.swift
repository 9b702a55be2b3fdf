import HTTP
public import JSON

extension NodeAPI {
    public static let copies = Route<CopiesRequest, Copies>(
        .get,
        "/_atoll/copies",
        "Reports which replicas are in sync."
    )
    public static let ring = Route<RingRequest, Ring>(
        .get,
        "/_atoll/ring",
        "Reports the progress of rebalancing."
    )
    public static let reload = Route<NoParameters, Reloaded>(
        .post,
        "/_atoll/reload",
        "Rereads the membership and the topology."
    )
    public static let drain = Route<DrainRequest, Relief>(
        .post,
        "/_atoll/relief",
        "Moves leadership off a node for a time."
    )

    /// Each member is a comma-separated list.
    public struct CopiesRequest: Message {
        /// Adds `endangered`: the groups that would be lost with these nodes' disks.
        @Omitted public var losing: String?
        /// The nodes that respond, as `NODE:INCARNATION`.
        @Omitted public var alive: String?
        /// Adds `accounts` of the groups with these ids.
        @Omitted public var groups: String?
        public init() {}
    }

    public struct Copies: Message {
        public var incarnation: UInt32 = 0
        public var catalogVersion: UInt64 = 0
        public var groups: [UInt64] = []
        public var led: [UInt64] = []
        public var refills: [Refill] = []
        @Omitted public var endangered: Endangered?
        @Omitted public var accounts: [Account]?
        public init() {}

        public struct Refill: Message {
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

        public struct Endangered: Message {
            public var count = 0
            /// The first 20.
            public var groups: [Group] = []
            public init() {}
        }

        public struct Group: Message {
            public var id: UInt64 = 0
            public var name = ""
            public var items: UInt64 = 0
            public var changing = false
            public var left = 0
            public var needed = 0
            public var lacking: [Lacking] = []
            public init() {}
        }

        public struct Lacking: Message {
            public var node = ""
            public var condition = ""
            public init() {}
        }

        public struct Account: Message {
            public var id: UInt64 = 0
            public var name = ""
            public var leader: String?
            public var silentMs: UInt64?
            public var held = false
            public var voters: [Voter] = []
            public init() {}
        }

        public struct Voter: Message {
            public var node = ""
            public var incarnation: UInt32 = 0
            public init() {}
        }
    }

    public struct RingRequest: Message {
        /// `all` adds the placement of each group.
        @Omitted public var groups: String?
        public init() {}
    }

    public struct Ring: Message {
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
        @Omitted public var groups: [Group]?
        public init() {}

        public struct Member: Message {
            public var id: UInt16 = 0
            public var phase = ""
            public var replicas = 0
            public var votes = false
            public var preferred = 0
            public init() {}
        }

        public struct Group: Message {
            public var token: UInt64 = 0
            public var nodes: [UInt16] = []
            public init() {}
        }
    }

    public struct Reloaded: Message {
        public var version: UInt64 = 0
        public init() {}
    }

    public struct DrainRequest: Message {
        public var node = ""
        /// The duration; zero ends a drain.
        public var ms: UInt64 = 0
        public init() {}
    }

    public struct Relief: Message {
        /// The number of groups whose leadership this node can still transfer.
        public var leading = 0
        public init() {}
    }
}
