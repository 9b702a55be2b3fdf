import HTTP
public import JSON

extension SupervisorAPI {
    public static let daxUse = Route<DaxUseRequest, DaxUse>(
        .get,
        "/v1/dax/use",
        "Reports the hit rates and stale items of DAX clusters."
    )
    public static let flushDax = Route<TableFilter, DaxFlush>(
        .post,
        "/v1/dax/flush",
        "Empties the caches of DAX clusters."
    )

    public struct DaxUseRequest: Message {
        @Omitted public var region: String?
        public init() {}
    }

    public struct DaxUse: Message {
        public var clusters: [Cluster] = []
        public init() {}

        public typealias Cluster = Extended<DaxClusterStatus, Findings>
        public typealias Totals = Extended<Counts, Breakdown>

        /// Each member is null if no node reported it.
        public struct Findings: Message {
            public var totals: Totals?
            public var stale: Staleness?
            public init() {}
        }

        public struct Counts: Message {
            /// The table, unless these are the totals.
            @Omitted public var name: String?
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

        public struct Breakdown: Message {
            /// Whether every node responded.
            public var isWhole = false
            public var tables: [Counts] = []
            public var ages = Ages()
            public init() {}
        }

        /// Histograms with one more bucket than there are bounds.
        public struct Ages: Message {
            public var boundsNs: [UInt64] = []
            public var served: [UInt64] = []
            public var held: [UInt64] = []
            public init() {}
        }

        /// A comparison of the most recently used items with their tables.
        public struct Staleness: Message {
            public var sampled = 0
            public var compared = 0
            /// Null if no item could be compared.
            public var count: Int?
            public var longestLeftNs: UInt64?
            public var entries: [StaleItem] = []
            public init() {}
        }

        public struct StaleItem: Message {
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

    public struct DaxFlush: Message {
        public var table: String?
        public var flushed: [String] = []
        public var unconfirmed: [String] = []
        public init() {}
    }
}
