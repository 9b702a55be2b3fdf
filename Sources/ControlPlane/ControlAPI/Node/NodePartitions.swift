import HTTP
public import JSON

extension NodeAPI {
    public static let partitions = Route<PartitionsRequest, PartitionsResponse>(
        .get,
        "/_atoll/partitions",
        "Reports key ranges and their load."
    )
    public static let findSplitPoint = Route<FindSplitPointRequest, Acknowledgment>(
        .post,
        "/_atoll/survey",
        "Starts a search for a split point."
    )
    public static let repartition = Route<SplitOrMergeRequest, Acknowledgment>(
        .post,
        "/_atoll/reshape",
        "Proposes a split or a merge."
    )

    /// A range of hexadecimal key boundaries; a nil `to` is the end of the table.
    public struct PartitionKeyBounds: ControlAPIMessage {
        public var from = ""
        public var to: String?
        public init() {}
    }

    public struct PartitionsRequest: ControlAPIMessage {
        @OmitIfNil public var table: String?
        /// A partition key, whose position each table and index reports as `place`.
        @OmitIfNil public var key: String?
        /// Whether only the catalog's leader lists `partitions`, which all nodes would repeat.
        @OmitIfNil public var listsOnLeaderOnly: Bool?
        public init() {}
    }

    /// A `fromKey`, `toKey` or `atKey` is set if that boundary is inside an item collection.
    public struct PartitionsResponse: ControlAPIMessage {
        public var catalogVersion: UInt64 = 0
        public var catalogLeader: String?
        public var periodNs: UInt64?
        public var limits = SplitThresholds()
        public var tables: [Table] = []
        public init() {}

        public struct SplitThresholds: ControlAPIMessage {
            public var bytes: UInt64 = 0
            public var readUnits: UInt64 = 0
            public var writeUnits: UInt64 = 0
            public var splitAfterNs: UInt64 = 0
            public var mergeAfterNs: UInt64 = 0
            public init() {}
        }

        public struct Table: ControlAPIMessage {
            public var table = ""
            public var index: String?
            public var bornWith = 0
            public var keyForm = ""
            public var place: String?
            public var partitions: [Partition] = []
            public var underWay: [RepartitionStatus] = []
            public var history: [RepartitionStatus] = []
            public var retired: [RetiredPartitionInfo] = []
            public var replicas: [Replica] = []
            public init() {}
        }

        public struct Partition: ControlAPIMessage {
            public var from = ""
            public var to: String?
            public var fromKey: String?
            public var toKey: String?
            public var id: UInt64 = 0
            public var nodes: [String] = []
            /// The position on the hash ring, in 16 hexadecimal digits.
            @OmitIfNil public var position: String?
            @OmitIfNil public var hotForNs: UInt64?
            /// Why a hot partition does not split.
            @AbsentOrNullable public var obstacle: String??
            public init() {}
        }

        public struct RetiredPartitionInfo: ControlAPIMessage {
            public var from = ""
            public var to: String?
            public var fromKey: String?
            public var toKey: String?
            public var id: UInt64 = 0
            public var retiredAtNs: UInt64 = 0
            public var waitsFor: [String] = []
            public init() {}
        }

        /// Rates are in thousandths of a capacity unit per second.
        public struct Replica: ControlAPIMessage {
            public var id: UInt64 = 0
            public var lead: LeaderStats?
            @OmitIfNil public var reads: UInt64?
            @OmitIfNil public var writes: UInt64?
            @OmitIfNil public var othersMax: UInt64?
            @OmitIfNil public var keys: [HotKey]?
            public init() {}
        }

        public struct HotKey: ControlAPIMessage {
            public var key = ""
            public var most: UInt64 = 0
            public var least: UInt64 = 0
            public init() {}
        }

        public struct LeaderStats: ControlAPIMessage {
            public var term: UInt64 = 0
            public var items: UInt64 = 0
            public var bytes: UInt64 = 0
            public var hasShards = false
            public var hasConflicts = false
            /// The split point that a survey found, unless it met an ``obstacle``.
            @OmitIfNil public var middle: String?
            @OmitIfNil public var obstacle: String?
            public init() {}
        }
    }

    /// A split or a merge.
    public struct RepartitionStatus: ControlAPIMessage {
        public var from = ""
        public var to: String?
        public var fromKey: String?
        public var toKey: String?
        /// `split` or `merge`.
        public var kind = ""
        public var parents: [UInt64] = []
        public var heirs: [UInt64] = []
        public var at = ""
        public var atKey: String?
        public var cause = ""
        public var phase = ""
        public var beganAtNs: UInt64 = 0
        public var endedAtNs: UInt64?
        /// Only ``ReplicationProgress`` has the table and the index.
        @OmitIfNil public var table: String?
        @AbsentOrNullable public var index: String??
        public init() {}
    }

    public struct FindSplitPointRequest: ControlAPIMessage {
        public var partition: UInt64 = 0
        public init() {}
    }

    /// One parent and `at` make a split, and two parents a merge.
    public struct SplitOrMergeRequest: ControlAPIMessage {
        public var parents: [UInt64] = []
        @OmitIfNil public var at: String?
        public init() {}
    }
}
