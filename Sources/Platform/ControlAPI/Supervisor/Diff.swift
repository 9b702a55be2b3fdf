import HTTP
public import JSON

extension SupervisorAPI {
    public static let diff = Route<DiffRequest, Diff>(
        .get,
        "/v1/diff",
        "Compares the items of each table across its regions."
    )
    public static let verify = Route<DiffRequest, Diff>(
        .get,
        "/v1/verify",
        "Compares tables without waiting by default; deprecated in favor of /v1/diff."
    )

    public struct DiffRequest: Message {
        @Omitted public var table: String?
        /// How long differences may take to resolve.
        @Omitted public var waitMs: UInt64?
        /// A comma-separated list of regions.
        @Omitted public var among: String?
        public init() {}
    }

    public struct Diff: Message {
        public var result = Outcome.equal
        public var equal = false
        public var asOfNs: UInt64 = 0
        public var waitedMs: UInt64 = 0
        /// The changes from before ``asOfNs`` that have not arrived, as listed in ``missing``.
        public var backlogChanges: UInt64 = 0
        public var drained = false
        public var missing: [Missing] = []
        public var stranded: [Stranded] = []
        public var tables: [Table] = []
        public init() {}

        public enum Outcome: String, JSONEnum { case equal, undecided, different }

        public struct Missing: Message {
            public var table = ""
            /// From 1; null for a retired partition.
            public var partition: Int?
            public var source = ""
            public var destination = ""
            public var changes: UInt64 = 0
            public init() {}
        }

        public struct Table: Message {
            public var table = ""
            public var result = Outcome.equal
            public var equal = false
            /// Null if the regions have different numbers of partitions.
            public var partitions: Int?
            public var regions: [Region] = []
            public var notCompared: [Skipped] = []
            /// The regions that have an unrelated table of this name.
            public var separateFrom: [String] = []
            @Omitted public var lostReplica: Bool?
            public var differencesFound = 0
            public var differences: [Difference] = []
            /// Only `/v1/verify` has the last three members, and numbers partitions from 0.
            @Omitted public var unanswered: [Skipped]?
            @Omitted public var differingBuckets: Int?
            @Omitted public var differencesListed: Int?
            public init() {}
        }

        public struct Region: Message {
            public var region = ""
            public var items: UInt64?
            public var bytes: UInt64?
            public var partitions = 0
            public init() {}
        }

        public struct Skipped: Message {
            public var region = ""
            /// `alone`, `joining`, `lost`, `silent` or `leaderless`.
            @Omitted public var reason: String?
            @IfPresent public var heardMs: UInt64??
            @Omitted public var partitions: [Int]?
            public init() {}
        }

        public struct Difference: Message {
            public var key = JSONValue.null
            public var regions: [Version] = []
            public init() {}
        }

        public struct Version: Message {
            public var region = ""
            /// `NANOSECONDS.REGION`; null if the region lacks the key.
            public var stamp: String?
            public var deleted = false
            public var hash: String?
            public init() {}
        }
    }
}
