import HTTP
public import JSON

extension SupervisorAPI {
    public static let ring = Route<TableFilter, HashRingStatus>(
        .get,
        "/v1/ring",
        "Lists a region's nodes and the partitions that its hash ring places on them."
    )
    public static let locate = Route<LocateKeyRequest, KeyLocationReport>(
        .get,
        "/v1/ring/locate",
        "Follows a key to its hash, and to its partition and nodes in every region."
    )

    public struct HashRingStatus: ControlAPIMessage {
        public var region = ""
        public var nodes: [Node] = []
        /// Nil if no node of the region responds.
        public var tables: [PartitionsResponse.Table]?
        public var limits: NodeAPI.PartitionsResponse.SplitThresholds?
        public init() {}

        /// The counts cover the listed tables, and are nil if no node responds.
        public struct Node: ControlAPIMessage {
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

    public struct LocateKeyRequest: ControlAPIMessage {
        public var table = ""
        /// A partition key, or `partition key|sort key`.
        public var key = ""
        @OmitIfNil public var index: String?
        public init() {}
    }

    public struct KeyLocationReport: ControlAPIMessage {
        public var table = ""
        public var index: String?
        public var key = ""
        /// The hash of the partition key, in 16 hexadecimal digits.
        public var hash = ""
        public var regions: [Region] = []
        /// The regions in which no node responds.
        public var silent: [String] = []
        public init() {}

        public struct Region: ControlAPIMessage {
            public var region = ""
            public var partitionCount = 0
            /// Several if the key has no sort key, and its item collection has been split.
            public var partitions: [PartitionsResponse.Partition] = []
            public init() {}
        }
    }
}
