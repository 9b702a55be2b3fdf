import HTTP
public import JSON

extension DaxNodeAPI {
    public static let status = Route<NoParameters, Status>(
        .get,
        "/_atoll/status",
        "Reports the node's role and cache metrics."
    )
    public static let entries = Route<CacheEntriesRequest, CacheEntryList>(
        .get,
        "/_atoll/entries",
        "Lists the most recently used items."
    )
    public static let flush = Route<FlushRequest, NoParameters>(
        .post,
        "/_atoll/flush",
        "Empties the cache."
    )
    public static let reload = Route<NoParameters, NoParameters>(
        .post,
        "/_atoll/reload",
        "Rereads the members and the settings."
    )

    public struct Status: ControlAPIMessage {
        public var name = ""
        public var place = 0
        /// `primary`, `replica` or `starting`.
        public var role = ""
        public var cluster = ""
        public var region = ""
        public var term: UInt64 = 0
        public var primary: Int?
        public var uptimeNs: UInt64 = 0
        public var keysMissing = 0
        public var connections = 0
        public var items = 0
        public var negative = 0
        public var pages = 0
        public var bytes = 0
        public var bytesMax = 0
        public var itemLifetimeNs: UInt64 = 0
        public var pageLifetimeNs: UInt64 = 0
        public var evicted: UInt64 = 0
        public var expired: UInt64 = 0
        public var emptied: UInt64 = 0
        public var forwarded: UInt64 = 0
        public var ages = CacheAgeHistograms()
        public var tables: [TableCacheStats] = []
        public init() {}

        /// Histograms with one more bucket than there are bounds.
        public struct CacheAgeHistograms: ControlAPIMessage {
            public var boundsNs: [UInt64] = []
            public var hits: [UInt64] = []
            public var entries: [UInt64] = []
            public init() {}
        }

        public struct TableCacheStats: ControlAPIMessage {
            public var name = ""
            public var itemHits: UInt64 = 0
            public var itemMisses: UInt64 = 0
            public var pageHits: UInt64 = 0
            public var pageMisses: UInt64 = 0
            public var passed: UInt64 = 0
            public var writes: UInt64 = 0
            public var savedHalfUnits: UInt64 = 0
            public init() {}
        }
    }

    public struct CacheEntriesRequest: ControlAPIMessage {
        @OmitIfNil public var limit: Int?
        public init() {}
    }

    public struct CacheEntryList: ControlAPIMessage {
        public var entries: [CacheEntrySummary] = []
        public init() {}
    }

    public struct CacheEntrySummary: ControlAPIMessage {
        public var table = ""
        public var key = JSONValue.null
        public var isNegative = false
        public var isWritten = false
        public var stamp: String?
        public var ageNs: UInt64 = 0
        public var leftNs: UInt64?
        public var hits: UInt64 = 0
        /// Null for a negative entry; nil if the item is too large to report.
        @AbsentOrNullable public var item: JSONValue?
        public init() {}
    }

    public struct FlushRequest: ControlAPIMessage {
        /// Nil means all tables.
        @OmitIfNil public var table: String?
        public init() {}
    }
}
