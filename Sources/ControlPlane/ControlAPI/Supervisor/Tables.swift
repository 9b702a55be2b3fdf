import HTTP
public import JSON

extension SupervisorAPI {
    public static let tables = Route<NoParameters, TableList>(
        .get,
        "/v1/tables",
        "Lists all tables with their replicas, keys, indexes and settings."
    )
    public static let item = Route<ItemRequest, ItemAcrossRegionsReport>(
        .post,
        "/v1/item",
        "Reports one item in all regions, with its recent versions and conflicts."
    )
    public static let dynamoDB = Route<DynamoDBRequest, DynamoDBResponse>(
        .post,
        "/v1/dynamodb",
        "Sends one DynamoDB operation to a region, and returns DynamoDB's response."
    )
    public static let deleteDemoTable = Route<DeleteDemoTableRequest, Acknowledgment>(
        .post,
        "/v1/demos/cleanup",
        "Deletes a table of a dashboard demo, with its replicas and cache entries."
    )

    public struct DeleteDemoTableRequest: ControlAPIMessage {
        /// The name must begin with `atoll-demo-`.
        public var table = ""
        /// The regions that may have the table; the first one created it.
        public var regions: [String] = []
        public init() {}
    }

    public struct TableList: ControlAPIMessage {
        /// Sorted by name; unrelated tables in different regions can share a name.
        public var tables: [TableSummary] = []
        /// The regions that did not respond.
        public var unknown: [String] = []
        public init() {}
    }

    /// A table; its enumerated values are those of DescribeTable.
    public struct TableSummary: ControlAPIMessage {
        public var name = ""
        public var partitionKey = Key()
        public var sortKey: Key?
        /// `EVENTUAL` or `STRONG`.
        public var consistency = ""
        public var billingMode = ""
        /// The stream's view type; nil if the stream is off.
        public var stream: String?
        /// Nil if time to live is off.
        public var ttlAttribute: String?
        public var indexes: [Index] = []
        public var replicas: [Replica] = []
        public var witnesses: [String] = []
        public init() {}

        public struct Key: ControlAPIMessage {
            public var name = ""
            /// `S`, `N` or `B`.
            public var type = ""
            public init() {}
        }

        public struct Index: ControlAPIMessage {
            public var name = ""
            /// `global`, `local` or `vector`; the key of the last is its `HASH` attribute, if any.
            public var kind = ""
            public var partitionKey = Key()
            public var sortKey: Key?
            /// The attributes after the first, if a key has several.
            public var morePartitionKeys: [Key] = []
            public var moreSortKeys: [Key] = []
            public var projection = ""
            /// Nil for a local index.
            public var status: String?
            public init() {}
        }

        /// The table in one region; a nil member is unknown.
        public struct Replica: ControlAPIMessage {
            public var region = ""
            public var status: String?
            public var itemCount: UInt64?
            public var sizeBytes: UInt64?
            public var deletionProtection: Bool?
            public init() {}
        }
    }

    public struct ItemAcrossRegionsReport: ControlAPIMessage {
        public var regions: [Region] = []
        /// The latest conflicts on the item, newest first.
        public var conflicts: [WriteConflictInfo] = []
        public init() {}

        public struct Region: ControlAPIMessage {
            public var region = ""
            /// Whether the leader of the item's partition responded.
            public var known = false
            /// Nil if the region stores neither the item nor a tombstone.
            public var current: StoredItemVersion?
            /// The versions that the partition's log still has, newest first.
            public var versions: [StoredItemVersion] = []
            public init() {}
        }
    }

    public struct DynamoDBRequest: ControlAPIMessage {
        /// The prefix of an operation of DynamoDB Streams.
        public static let streamsPrefix: String = "DynamoDBStreams_20120810."
        /// The operations on items, to which request faults apply.
        public static let itemOperations: [String] = [
            "GetItem", "PutItem", "UpdateItem", "DeleteItem", "Query", "Scan", "BatchGetItem",
            "BatchWriteItem", "TransactGetItems", "TransactWriteItems",
        ]
        public static let tableOperations: [String] = [
            "CreateTable", "DescribeTable", "UpdateTable", "DeleteTable", "ListTables",
            "DescribeTimeToLive", "UpdateTimeToLive", "DescribeContinuousBackups",
            "UpdateContinuousBackups", "RestoreTableToPointInTime", "CreateBackup",
            "DescribeBackup", "DeleteBackup", "RestoreTableFromBackup", "TagResource",
            "UntagResource", "ListTagsOfResource", "DescribeLimits",
        ]
        /// All that the route sends.
        ///
        /// None changes a policy, or names a file or another server.
        public static let operations: [String] =
            itemOperations + ["ExecuteStatement", "ExecuteTransaction"] + tableOperations
            + ["DescribeStream", "GetShardIterator", "GetRecords"].map { streamsPrefix + $0 }

        public var region = ""
        /// Such as `GetItem`.
        public var operation = ""
        public var request = JSONValue.null
        /// Whether faults, the request log and the metrics treat the request as a client's.
        @ZeroIfAbsent public var asClient = false
        /// Whether the request goes through the region's first DAX cluster, as a client's.
        @ZeroIfAbsent public var viaDax = false
        public init() {}
    }

    public struct DynamoDBResponse: ControlAPIMessage {
        /// The HTTP status; nil if there was no response.
        public var status: Int?
        public var body = JSONValue.null
        /// The exception's name, or the reason why there was no response.
        public var error: String?
        public var latencyUs: UInt64 = 0
        public init() {}
    }
}

extension NodeAPI {
    public static let tables = Route<NoParameters, TableDescriptions>(
        .get,
        "/_atoll/tables",
        "Describes every table of the region."
    )
    public static let item = Route<ItemRequest, ItemHistory>(
        .post,
        "/_atoll/item",
        "Reports the recent versions of an item without consuming capacity."
    )

    public struct TableDescriptions: ControlAPIMessage {
        public var catalogVersion: UInt64 = 0
        public var tables: [Table] = []
        public init() {}

        public struct Table: ControlAPIMessage {
            /// Equal in all replicas of a global table; nil for another table.
            public var globalId: String?
            /// The `Table` of a DescribeTable response.
            public var description = JSONValue.null
            public var ttlAttribute: String?
            public var partitions: [Partition] = []
            public init() {}
        }

        /// The counts are nil unless the node leads the partition.
        public struct Partition: ControlAPIMessage {
            public var id: UInt64 = 0
            @OmitIfNil public var items: UInt64?
            @OmitIfNil public var bytes: UInt64?
            public init() {}
        }
    }

    public struct ItemHistory: ControlAPIMessage {
        /// The regions that have the table; empty if the node's region does not.
        public var replicas: [String] = []
        /// The names of the table's key attributes, each with its type.
        public var keySchema = ""
        /// The key in canonical form; null if it does not match the schema.
        public var key = JSONValue.null
        public var current: StoredItemVersion?
        /// Newest first; nil unless the node leads the item's partition.
        public var versions: [StoredItemVersion]?
        public init() {}
    }
}

public struct ItemRequest: ControlAPIMessage {
    public var table = ""
    /// In DynamoDB JSON.
    public var key = JSONValue.null
    public init() {}
}

/// An item as one write left it.
public struct StoredItemVersion: ControlAPIMessage {
    /// In DynamoDB JSON; null if the write deleted the item.
    public var item = JSONValue.null
    /// `NANOSECONDS.RANK`, which identifies the version in all regions.
    public var timestamp = ""
    public var writtenAtMs: UInt64 = 0
    public var writtenIn = ""
    public init() {}
}
