import HTTP
public import JSON

extension NodeAPI {
    public static let usage = Route<UsageRequest, Usage>(
        .get,
        "/_atoll/usage",
        "Returns unacknowledged pages of usage counters."
    )
    public static let resources = Route<NoParameters, Resources>(
        .get,
        "/_atoll/resources",
        "Lists tables and indexes with capacities."
    )

    public struct UsageRequest: Message {
        /// Whether to also end the current period of key rankings.
        @Omitted public var keys: Bool?
        /// With ``through``, acknowledges the pages of this process up to that number.
        @Omitted public var boot: UInt64?
        @Omitted public var through: UInt64?
        public init() {}
    }

    /// A tally is `[count, sum, minimum, maximum]`; a tally or a counter of zero is nil.
    public struct Usage: Message {
        public var boot: UInt64 = 0
        public var catalogVersion: UInt64 = 0
        public var backfills: [Backfill] = []
        public var pages: [Page] = []
        public init() {}

        public struct Backfill: Message {
            public var table = ""
            public var index = ""
            public var millionths: UInt64 = 0
            public init() {}
        }

        public struct Page: Message {
            public var number: UInt64 = 0
            public var hasGap = false
            public var userErrors: UInt64 = 0
            public var cells: [Cell] = []
            public var requests: [Requests] = []
            public var rankings: [Ranking] = []
            public init() {}
        }

        public struct Cell: Message {
            public var table = ""
            @Omitted public var index: String?
            @Omitted public var partition: Int?
            @Omitted public var reads: [UInt64]?
            @Omitted public var writes: [UInt64]?
            @Omitted public var replicated: [UInt64]?
            @Omitted public var records: [UInt64]?
            @Omitted public var recordBytes: [UInt64]?
            @Omitted public var expired: UInt64?
            public var throttles: [Throttles] = []
            public var arrivals: [Arrivals] = []
            public init() {}
        }

        public struct Throttles: Message {
            /// The raw values of `CapacityKind` and `ThrottleCause`.
            public var use: UInt8 = 0
            public var cause: UInt8 = 0
            public var count: UInt64 = 0
            public init() {}
        }

        public struct Arrivals: Message {
            public var source = ""
            public var bytes: UInt64 = 0
            @Omitted public var lags: Durations?
            public init() {}
        }

        public struct Requests: Message {
            public var table = ""
            public var operation = ""
            @Omitted public var verb: String?
            @Omitted public var latencies: Durations?
            @Omitted public var items: [UInt64]?
            @Omitted public var throttled: UInt64?
            @Omitted public var failedConditions: UInt64?
            @Omitted public var systemErrors: UInt64?
            @Omitted public var conflicts: UInt64?
            public init() {}
        }

        /// A tally of nanoseconds, and `[bucket, count]` pairs.
        public struct Durations: Message {
            public var tally: [UInt64] = []
            public var buckets: [[UInt64]] = []
            public init() {}
        }

        public struct Ranking: Message {
            public var table = ""
            @Omitted public var index: String?
            public var rule = ""
            @Omitted public var insightRule: String?
            public var total: UInt64 = 0
            public var keyCount: UInt64 = 0
            public var othersMax: UInt64 = 0
            public var keys: [Key] = []
            public init() {}
        }

        public struct Key: Message {
            public var key = ""
            @Omitted public var partition: Int?
            @Omitted public var reads: UInt64?
            @Omitted public var writes: UInt64?
            @Omitted public var error: UInt64?
            public init() {}
        }
    }

    public struct Resources: Message {
        public var catalogVersion: UInt64 = 0
        public var resources: [Resource] = []
        public init() {}
    }

    public struct Resource: Message {
        public var table = ""
        public var index: String?
        public var status = ""
        public var isOnDemand = false
        public var reads = Capacity()
        public var writes = Capacity()
        public var `class` = ""
        public var isGlobal = false
        public var streamLabel: String?
        public var partitionKey: [String] = []
        public var sortKey: [String] = []
        public var insightRules: [String] = []
        public init() {}

        public struct Capacity: Message {
            public var provisioned: UInt64 = 0
            public var warm: UInt64 = 0
            public var maximum: Int?
            public init() {}
        }
    }
}
