import HTTP
public import JSON

extension NodeAPI {
    public static let streams = Route<NoParameters, StreamList>(
        .get,
        "/_atoll/streams",
        "Reports the stream partitions that it leads."
    )
    public static let rollShards = Route<ShardRolloverRequest, Acknowledgment>(
        .post,
        "/_atoll/shards",
        "Closes open shards and opens new ones."
    )
    public static let triggers = Route<NoParameters, TriggerList>(
        .get,
        "/_atoll/triggers",
        "Reports triggers and their latest calls."
    )

    public struct StreamList: ControlAPIMessage {
        public var catalogVersion: UInt64 = 0
        public var streams: [Stream] = []
        public init() {}

        public struct Stream: ControlAPIMessage {
            public var table = ""
            public var deleted = false
            /// The stream's label.
            public var stream = ""
            public var view = ""
            public var on = false
            public var partitions = 0
            public var retired = 0
            public var led: [Partition] = []
            public init() {}
        }

        public struct Partition: ControlAPIMessage {
            public var partition: UInt64 = 0
            /// The log entry that opened the current shard.
            public var open: UInt64?
            public var keptSinceNs: UInt64?
            public var bytes: UInt64 = 0
            public var bytesMax: UInt64 = 0
            public var shortened = false
            public var range = PartitionKeyBounds()
            public var closed = false
            public var followsParent = false
            public init() {}
        }
    }

    public struct ShardRolloverRequest: ControlAPIMessage {
        /// Each shard is `[partition, the log entry that opened it]`.
        public var roll: [[UInt64]] = []
        public init() {}
    }

    public struct TriggerProgress: ControlAPIMessage {
        public var triggers: [Trigger] = []
        public var readers: [TriggerReaderProgress] = []
        public init() {}
    }

    public struct TriggerList: ControlAPIMessage {
        public var triggers: [Trigger] = []
        public var readers: [TriggerReaderProgress] = []
        public var region = ""
        public var catalogVersion: UInt64 = 0
        public var calls: [TriggerInvocationRecord] = []
        public init() {}
    }

    public struct Trigger: ControlAPIMessage {
        public var id = ""
        public var table = ""
        public var function = ""
        public var enabled = false
        public var ended = false
        public var deleted = false
        public var partitions = 0
        @OmitIfNil public var warnings: [String]?
        public init() {}
    }

    /// The progress of one trigger in one partition.
    public struct TriggerReaderProgress: ControlAPIMessage {
        public var id = ""
        public var partition: UInt64 = 0
        public var taken: UInt64 = 0
        public var abandoned: UInt64 = 0
        public var skipped: UInt64 = 0
        public var failedCalls: UInt64 = 0
        public var hasMissed = false
        public var waiting = 0
        public var isBehind = false
        public var failures = 0
        public var isCurrent = false
        public var lastError: String?
        public var reportError: String?
        public var oldestAgeNs: UInt64?
        public var callingNs: UInt64?
        public init() {}
    }

    public struct TriggerInvocationRecord: ControlAPIMessage {
        public var id = ""
        public var table = ""
        public var function = ""
        public var changes = 0
        public var atNs: UInt64 = 0
        public var tookNs: UInt64 = 0
        public var error: String?
        /// Only the supervisor sets this.
        @OmitIfNil public var region: String?
        public init() {}
    }
}
