import HTTP
public import JSON

extension SupervisorAPI {
    public static let ring = Route<TableFilter, Ring>(
        .get,
        "/v1/ring",
        "Lists a region's nodes and the partitions that its hash ring places on them."
    )
    public static let locate = Route<LocateRequest, Location>(
        .get,
        "/v1/ring/locate",
        "Follows a key to its hash, and to its partition and nodes in every region."
    )

    public struct Ring: Message {
        public var region = ""
        public var nodes: [Node] = []
        /// Nil if no node of the region responds.
        public var tables: [Partitions.Table]?
        public var limits: NodeAPI.Partitions.Limits?
        public init() {}

        /// The counts cover the listed tables, and are nil if no node responds.
        public struct Node: Message {
            public var name = ""
            public var zone = ""
            /// `up`, `dead`, `frozen` or `silent`.
            public var state = ""
            /// `joining`, `member` or `leaving`.
            public var membership = ""
            /// The part of the ring on which this node comes first.
            public var partsPerMillion: UInt32 = 0
            public var replicas: Int?
            public var leads: Int?
            public init() {}
        }
    }

    public struct LocateRequest: Message {
        public var table = ""
        /// A partition key, or `partition key|sort key`.
        public var key = ""
        @Omitted public var index: String?
        public init() {}
    }

    public struct Location: Message {
        public var table = ""
        public var index: String?
        public var key = ""
        /// The hash of the partition key, in 16 hexadecimal digits.
        public var hash = ""
        public var regions: [Region] = []
        /// The regions in which no node responds.
        public var silent: [String] = []
        public init() {}

        public struct Region: Message {
            public var region = ""
            public var partitionCount = 0
            /// Several if the key has no sort key, and its item collection has been split.
            public var partitions: [Partitions.Partition] = []
            public init() {}
        }
    }
}
