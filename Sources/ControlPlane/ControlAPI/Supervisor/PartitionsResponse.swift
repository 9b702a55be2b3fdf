import HTTP
public import JSON

extension SupervisorAPI {
    public static let partitions = Route<TableFilter, PartitionsResponse>(
        .get,
        "/v1/partitions",
        "Lists partitions with their key ranges, sizes and load."
    )
    public static let splitPartition = Route<SplitOrMergeRequest, SplitOrMergeResponse>(
        .post,
        "/v1/partitions/split",
        "Starts a split, or responds with 202 while it searches for the split point."
    )
    public static let mergePartitions = Route<SplitOrMergeRequest, SplitOrMergeResponse>(
        .post,
        "/v1/partitions/merge",
        "Starts merging a partition with the next one."
    )

    /// An absent member selects all.
    public struct TableFilter: ControlAPIMessage {
        @OmitIfNil public var table: String?
        @OmitIfNil public var region: String?
        public init() {}
    }

    public struct PartitionsResponse: ControlAPIMessage {
        public var tables: [Table] = []
        /// The regions in which no node responds.
        public var silent: [String] = []
        public var limits: NodeAPI.PartitionsResponse.SplitThresholds?
        /// The period over which rates are measured.
        public var periodNs: UInt64?
        public init() {}

        public struct Table: ControlAPIMessage {
            public var region = ""
            public var table = ""
            public var index: String?
            /// The initial number of partitions.
            public var bornWith = 0
            public var partitions: [Partition] = []
            public var underWay: [InFlightRepartition] = []
            public var retired: [Retired] = []
            public var history: [NodeAPI.RepartitionStatus] = []
            public init() {}
        }

        /// Rates are in capacity units per second: exact, lower bound and upper bound.
        public struct Partition: ControlAPIMessage {
            public var from = ""
            public var to: String?
            public var fromKey: String?
            public var toKey: String?
            public var id: UInt64 = 0
            public var nodes: [String] = []
            /// The position on the hash ring in 16 hexadecimal digits, if the nodes report it.
            @OmitIfNil public var position: String?
            /// The position in the table, from 1.
            public var place = 0
            public var leader: String?
            public var items: UInt64?
            public var bytes: UInt64?
            public var readUnits: UInt64?
            public var readUnitsMin: UInt64?
            public var readUnitsMax: UInt64?
            public var writeUnits: UInt64?
            public var writeUnitsMin: UInt64?
            public var writeUnitsMax: UInt64?
            public var hotForNs: UInt64?
            /// Why a hot or large partition does not split.
            public var obstacle: String?
            public var hottestKeys: [HotKey] = []
            public init() {}
        }

        public struct HotKey: ControlAPIMessage {
            public var key = ""
            public var unitsMin: UInt64 = 0
            public var unitsMax: UInt64?
            public init() {}
        }

        public typealias InFlightRepartition = MergedJSONMessage<
            NodeAPI.RepartitionStatus, CopyProgress
        >
        public typealias Retired = MergedJSONMessage<
            NodeAPI.PartitionsResponse.RetiredPartitionInfo, Leader
        >

        public struct CopyProgress: ControlAPIMessage {
            public var bytes: UInt64?
            public var bytesCopied: UInt64?
            public init() {}
        }

        public struct Leader: ControlAPIMessage {
            public var leader: String?
            public init() {}
        }
    }

    /// Selects a partition with exactly one of `partition`, `key` and `at`.
    public struct SplitOrMergeRequest: ControlAPIMessage {
        public var table = ""
        @OmitIfNil public var region: String?
        @OmitIfNil public var index: String?
        /// A position in the table, from 1.
        @OmitIfNil public var partition: Int?
        @OmitIfNil public var key: String?
        /// The key at which to split.
        @OmitIfNil public var at: String?
        /// The `id` of a 202 response, which continues its search.
        @OmitIfNil public var id: UInt64?
        public init() {}
    }

    public struct SplitOrMergeResponse: ControlAPIMessage {
        public var region = ""
        public var succession = NodeAPI.RepartitionStatus()
        public init() {}

        /// The body of a 202 response.
        public struct SplitPointPendingResponse: ControlAPIMessage {
            public var surveying = true
            public var id: UInt64 = 0
            public init() {}
        }
    }
}
