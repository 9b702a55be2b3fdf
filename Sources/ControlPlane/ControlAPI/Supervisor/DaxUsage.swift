import HTTP
public import JSON

extension SupervisorAPI {
    public static let daxUse = Route<DaxUsageRequest, DaxUsage>(
        .get,
        "/v1/dax/use",
        "Reports the hit rates and stale items of DAX clusters."
    )
    public static let flushDax = Route<TableFilter, DaxFlushResult>(
        .post,
        "/v1/dax/flush",
        "Empties the caches of DAX clusters."
    )

    public struct DaxUsageRequest: ControlAPIMessage {
        @OmitIfNil public var region: String?
        public init() {}
    }

    public struct DaxUsage: ControlAPIMessage {
        public var clusters: [Cluster] = []
        public init() {}

        public typealias Cluster = MergedJSONMessage<DaxClusterStatus, CacheUsageSummary>
        public typealias Totals = MergedJSONMessage<CacheCounters, CacheStatsByTableAndAge>

        /// Each member is null if no node reported it.
        public struct CacheUsageSummary: ControlAPIMessage {
            public var totals: Totals?
            public var stale: Staleness?
            public init() {}
        }

        public struct CacheCounters: ControlAPIMessage {
            /// The table, unless these are the totals.
            @OmitIfNil public var name: String?
            public var hits: UInt64 = 0
            public var misses: UInt64 = 0
            public var savedReadUnits = 0.0
            public var itemHits: UInt64 = 0
            public var itemMisses: UInt64 = 0
            public var pageHits: UInt64 = 0
            public var pageMisses: UInt64 = 0
            public var passed: UInt64 = 0
            public var writes: UInt64 = 0
            public var savedHalfUnits: UInt64 = 0
            public init() {}
        }

        public struct CacheStatsByTableAndAge: ControlAPIMessage {
            /// Whether every node responded.
            public var isWhole = false
            public var tables: [CacheCounters] = []
            public var ages = CacheAgeHistograms()
            public init() {}
        }

        /// Histograms with one more bucket than there are bounds.
        public struct CacheAgeHistograms: ControlAPIMessage {
            public var boundsNs: [UInt64] = []
            public var served: [UInt64] = []
            public var held: [UInt64] = []
            public init() {}
        }

        /// A comparison of the most recently used items with their tables.
        public struct Staleness: ControlAPIMessage {
            public var sampled = 0
            public var compared = 0
            /// Null if no item could be compared.
            public var count: Int?
            public var longestLeftNs: UInt64?
            public var entries: [StaleItem] = []
            public init() {}
        }

        public struct StaleItem: ControlAPIMessage {
            public var table = ""
            public var key = ""
            /// The first attribute that differs, or the whole item: `price=10`, `no item`.
            public var cached = ""
            public var stored = ""
            public var writtenIn: String?
            public var ageNs: UInt64 = 0
            /// Null if the item is served until it is evicted.
            public var leftNs: UInt64?
            public init() {}
        }
    }

    public struct DaxFlushResult: ControlAPIMessage {
        public var table: String?
        public var flushed: [String] = []
        public var unconfirmed: [String] = []
        public init() {}
    }
}
