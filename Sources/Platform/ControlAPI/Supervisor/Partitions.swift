import HTTP
public import JSON

extension SupervisorAPI {
    public static let partitions = Route<TableFilter, Partitions>(
        .get,
        "/v1/partitions",
        "Lists partitions with their key ranges, sizes and load."
    )
    public static let splitPartition = Route<ReshapeRequest, Reshape>(
        .post,
        "/v1/partitions/split",
        "Starts a split, or responds with 202 while it searches for the split point."
    )
    public static let mergePartitions = Route<ReshapeRequest, Reshape>(
        .post,
        "/v1/partitions/merge",
        "Starts merging a partition with the next one."
    )

    /// An absent member selects all.
    public struct TableFilter: Message {
        @Omitted public var table: String?
        @Omitted public var region: String?
        public init() {}
    }

    public struct Partitions: Message {
        public var tables: [Table] = []
        /// The regions in which no node responds.
        public var silent: [String] = []
        public var limits: NodeAPI.Partitions.Limits?
        /// The period over which rates are measured.
        public var periodNs: UInt64?
        public init() {}

        public struct Table: Message {
            public var region = ""
            public var table = ""
            public var index: String?
            /// The initial number of partitions.
            public var bornWith = 0
            public var partitions: [Partition] = []
            public var underWay: [InFlightRepartition] = []
            public var retired: [Retired] = []
            public var history: [NodeAPI.Succession] = []
            public init() {}
        }

        /// Rates are in capacity units per second: exact, lower bound and upper bound.
        public struct Partition: Message {
            public var from = ""
            public var to: String?
            public var fromKey: String?
            public var toKey: String?
            public var id: UInt64 = 0
            public var nodes: [String] = []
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

        public struct HotKey: Message {
            public var key = ""
            public var unitsMin: UInt64 = 0
            public var unitsMax: UInt64?
            public init() {}
        }

        public typealias InFlightRepartition = Extended<NodeAPI.Succession, Progress>
        public typealias Retired = Extended<NodeAPI.Partitions.Retired, Leader>

        public struct Progress: Message {
            public var bytes: UInt64?
            public var bytesCopied: UInt64?
            public init() {}
        }

        public struct Leader: Message {
            public var leader: String?
            public init() {}
        }
    }

    /// Selects a partition with exactly one of `partition`, `key` and `at`.
    public struct ReshapeRequest: Message {
        public var table = ""
        @Omitted public var region: String?
        @Omitted public var index: String?
        /// A position in the table, from 1.
        @Omitted public var partition: Int?
        @Omitted public var key: String?
        /// The key at which to split.
        @Omitted public var at: String?
        /// The `id` of a 202 response, which continues its search.
        @Omitted public var id: UInt64?
        public init() {}
    }

    public struct Reshape: Message {
        public var region = ""
        public var succession = NodeAPI.Succession()
        public init() {}

        /// The body of a 202 response.
        public struct Pending: Message {
            public var surveying = true
            public var id: UInt64 = 0
            public init() {}
        }
    }
}
