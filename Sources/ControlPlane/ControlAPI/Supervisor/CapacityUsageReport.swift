import HTTP
public import JSON

extension SupervisorAPI {
    public static let capacity = Route<CapacityRequest, CapacityUsageReport>(
        .get,
        "/v1/capacity",
        "Reports consumed capacity, limits, throttling and hot keys."
    )
    public static let traffic = Route<TrafficRequest, JSONValue>(
        .get,
        "/v1/traffic",
        "Reports the traffic and storage that cost estimates are based on."
    )
    public static let collectUsage = Route<NoParameters, Acknowledgment>(
        .post,
        "/v1/usage/collect",
        "Collects the usage counters of all nodes immediately."
    )

    public struct CapacityRequest: ControlAPIMessage {
        @OmitIfNil public var table: String?
        @OmitIfNil public var region: String?
        /// The period in seconds; the default is 60.
        @OmitIfNil public var last: UInt64?
        public init() {}
    }

    public struct TrafficRequest: ControlAPIMessage {
        @OmitIfNil public var lastMs: UInt64?
        /// Any value includes the time before the first request and after the last.
        @OmitIfNil public var idle: String?
        public init() {}
    }

    public struct CapacityUsageReport: ControlAPIMessage {
        /// `off`, `real` or a factor such as `x0.01`, which scales limits but not consumed units.
        public var capacity = ""
        public var sinceNs: UInt64 = 0
        public var nowNs: UInt64 = 0
        public var silentNodes: [String] = []
        public var endedNodes: [String] = []
        public var silentRegions: [String] = []
        public var tables: [Table] = []
        public init() {}

        public struct Table: ControlAPIMessage {
            public var table = ""
            public var index: String?
            public var region = ""
            /// Null for a deleted table.
            public var billingMode: String?
            public var reads = ConsumedUnits()
            public var writes = ConsumedUnits()
            public var partitions: [Partition] = []
            public var hottestKeys: [HotKeyUsage] = []
            public var hottestItems: [HotKeyUsage] = []
            public var refusedKeys: [HotKeyUsage] = []
            public var refusedItems: [HotKeyUsage] = []
            public var remedies: [String] = []
            public init() {}
        }

        public struct ConsumedUnits: ControlAPIMessage {
            public var units = 0.0
            public var peakPerSecond = 0.0
            public var limitPerSecond: Double?
            public var limitMayHaveGrown = false
            public var partitionLimitPerSecond = 0.0
            /// Throttled requests, in total and by cause.
            public var refused: UInt64 = 0
            public var refusedFor: [String: UInt64] = [:]
            @OmitIfNil public var replicatedUnits: Double?
            public init() {}
        }

        public struct Partition: ControlAPIMessage {
            public var partition = 0
            public var readUnits = 0.0
            public var writeUnits = 0.0
            public var readsRefused: UInt64 = 0
            public var writesRefused: UInt64 = 0
            public init() {}
        }

        /// Lower bounds of units or throttled requests; `weight` is too low by at most `error`.
        public struct HotKeyUsage: ControlAPIMessage {
            public var key = ""
            public var partition: Int?
            public var reads = 0.0
            public var writes = 0.0
            public var weight = 0.0
            public var error = 0.0
            public init() {}
        }
    }
}
