import HTTP
public import JSON

extension NodeAPI {
    public static let digests = Route<PartitionDigestsRequest, PartitionDigests>(
        .get,
        "/_atoll/digest",
        "Hashes each partition of a table."
    )
    public static let digestKeys = Route<ItemDigestsRequest, ItemDigestPage>(
        .get,
        "/_atoll/digest",
        "Hashes each item in a key range."
    )
    public static let peek = Route<ItemLookupRequest, ItemLookupResponse>(
        .post,
        "/_atoll/peek",
        "Reads items without consuming capacity."
    )
    public static let access = Route<TableAccessInfoRequest, TableAccessInfo>(
        .get,
        "/_atoll/access",
        "Reports what policies can test of a table."
    )

    public struct PartitionDigestsRequest: ControlAPIMessage {
        public var table = ""
        public init() {}
    }

    /// Hashes and key boundaries are hexadecimal.
    public struct PartitionDigests: ControlAPIMessage {
        public var partitions: [Partition] = []
        public init() {}

        public struct Partition: ControlAPIMessage {
            public var id: UInt64 = 0
            public var leader = false
            public var from = ""
            public var to: String?
            public var digest = ""
            /// The start of each bucket but the first.
            public var cuts: [String] = []
            public var buckets: [String] = []
            public var items: UInt64 = 0
            public var bytes: UInt64 = 0
            public init() {}
        }
    }

    public struct ItemDigestsRequest: ControlAPIMessage {
        public var table = ""
        public var partition: UInt64 = 0
        public var from = ""
        @OmitIfNil public var to: String?
        public init() {}
    }

    public struct ItemDigestPage: ControlAPIMessage {
        public var keys: [KeyDigestInfo] = []
        /// Where the next page starts; nil after the last.
        public var next: String?
        public init() {}

        public struct KeyDigestInfo: ControlAPIMessage {
            public var key = JSONValue.null
            public var time: UInt64 = 0
            public var rank: UInt8 = 0
            public var region = ""
            public var deleted = false
            public var hash = ""
            public init() {}
        }
    }

    public struct ItemLookupRequest: ControlAPIMessage {
        public var items: [Item] = []
        public init() {}

        public struct Item: ControlAPIMessage {
            public var table = ""
            public var key = JSONValue.null
            public var stamp: String?
            public init() {}
        }
    }

    public struct ItemLookupResponse: ControlAPIMessage {
        /// In the order of the request; nil if another node leads the item's partition.
        public var items: [Item?] = []
        public init() {}

        public struct Item: ControlAPIMessage {
            @OmitIfNil public var stamp: String?
            @OmitIfNil public var region: String?
            /// Null if there is no item; nil if it is large or has the requested timestamp.
            @AbsentOrNullable public var item: JSONValue?
            public init() {}
        }
    }

    /// Selects a table by its name or by a partition of its stream.
    public struct TableAccessInfoRequest: ControlAPIMessage {
        @OmitIfNil public var table: String?
        @OmitIfNil public var partition: UInt64?
        /// The label of the stream whose policy is wanted; its table may be a deleted one.
        @OmitIfNil public var stream: String?
        public init() {}
    }

    public struct TableAccessInfo: ControlAPIMessage {
        public var catalogVersion: UInt64 = 0
        public var leads = false
        public var table: Table?
        public init() {}

        public struct Table: ControlAPIMessage {
            public var name = ""
            public var keys = KeyAttributes()
            public var indexes: [String: KeyAttributes] = [:]
            public var tags: [String: String] = [:]
            public var streamTags: [String: String] = [:]
            /// The label of the requested stream, or else of the latest.
            public var stream: String?
            public var policy: String?
            @OmitIfNil public var streamPolicy: String?
            public init() {}
        }

        /// Each attribute is `[name, type code]`.
        public struct KeyAttributes: ControlAPIMessage {
            public var partition: [[JSONValue]] = []
            public var sort: [[JSONValue]] = []
            public init() {}
        }
    }
}
