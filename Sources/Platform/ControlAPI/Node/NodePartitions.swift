import HTTP
public import JSON

extension NodeAPI {
    public static let partitions = Route<PartitionsRequest, Partitions>(
        .get,
        "/_atoll/partitions",
        "Reports key ranges and their load."
    )
    public static let findSplitPoint = Route<SurveyRequest, Acknowledgment>(
        .post,
        "/_atoll/survey",
        "Starts a search for a split point."
    )
    public static let repartition = Route<ReshapeRequest, Acknowledgment>(
        .post,
        "/_atoll/reshape",
        "Proposes a split or a merge."
    )

    /// A range of hexadecimal key boundaries; a nil `to` is the end of the table.
    public struct Span: Message {
        public var from = ""
        public var to: String?
        public init() {}
    }

    public struct PartitionsRequest: Message {
        @Omitted public var table: String?
        /// A partition key, whose position each table and index reports as `place`.
        @Omitted public var key: String?
        public init() {}
    }

    /// A `fromKey`, `toKey` or `atKey` is set if that boundary is inside an item collection.
    public struct Partitions: Message {
        public var catalogVersion: UInt64 = 0
        public var catalogLeader: String?
        public var periodNs: UInt64?
        public var limits = Limits()
        public var tables: [Table] = []
        public init() {}

        public struct Limits: Message {
            public var bytes: UInt64 = 0
            public var readUnits: UInt64 = 0
            public var writeUnits: UInt64 = 0
            public var splitAfterNs: UInt64 = 0
            public var mergeAfterNs: UInt64 = 0
            public init() {}
        }

        public struct Table: Message {
            public var table = ""
            public var index: String?
            public var bornWith = 0
            public var keyForm = ""
            public var place: String?
            public var partitions: [Partition] = []
            public var underWay: [Succession] = []
            public var history: [Succession] = []
            public var retired: [Retired] = []
            public var replicas: [Replica] = []
            public init() {}
        }

        public struct Partition: Message {
            public var from = ""
            public var to: String?
            public var fromKey: String?
            public var toKey: String?
            public var id: UInt64 = 0
            public var nodes: [String] = []
            @Omitted public var hotForNs: UInt64?
            /// Why a hot partition does not split.
            @IfPresent public var obstacle: String??
            public init() {}
        }

        public struct Retired: Message {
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
        public struct Replica: Message {
            public var id: UInt64 = 0
            public var lead: Lead?
            @Omitted public var reads: UInt64?
            @Omitted public var writes: UInt64?
            @Omitted public var othersMax: UInt64?
            @Omitted public var keys: [HotKey]?
            public init() {}
        }

        public struct HotKey: Message {
            public var key = ""
            public var most: UInt64 = 0
            public var least: UInt64 = 0
            public init() {}
        }

        public struct Lead: Message {
            public var term: UInt64 = 0
            public var items: UInt64 = 0
            public var bytes: UInt64 = 0
            public var hasShards = false
            public var hasConflicts = false
            /// The split point that a survey found, unless it met an ``obstacle``.
            @Omitted public var middle: String?
            @Omitted public var obstacle: String?
            public init() {}
        }
    }

    /// A split or a merge.
    public struct Succession: Message {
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
        /// Only ``Changes`` has the table and the index.
        @Omitted public var table: String?
        @IfPresent public var index: String??
        public init() {}
    }

    public struct SurveyRequest: Message {
        public var partition: UInt64 = 0
        public init() {}
    }

    /// One parent and `at` make a split, and two parents a merge.
    public struct ReshapeRequest: Message {
        public var parents: [UInt64] = []
        @Omitted public var at: String?
        public init() {}
    }
}
