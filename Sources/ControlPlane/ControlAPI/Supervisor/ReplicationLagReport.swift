import HTTP
public import JSON

extension SupervisorAPI {
    public static let lag = Route<NoParameters, ReplicationLagReport>(
        .get,
        "/v1/lag",
        "Reports replication lag and backlogs between regions."
    )
    public static let indexLag = Route<NoParameters, IndexLag>(
        .get,
        "/v1/lag/indexes",
        "Reports the lag from tables to their global secondary indexes."
    )

    public struct ReplicationLagReport: ControlAPIMessage {
        public var lag: [LagEntry] = []
        public var stranded: [Stranded] = []
        @OmitIfNil public var hosts: [HostStatus]?
        /// The MRSC tables, which have no lag.
        @OmitIfNil public var strong: [String]?
        public init() {}
    }

    public struct IndexLag: ControlAPIMessage {
        public var lag: [LagEntry] = []
        /// The regions in which no node responds.
        public var silent: [String] = []
        public init() {}
    }

    public typealias LagEntry = MergedJSONMessage<LagWindowStats, ReplicationBacklogEstimate>
    /// The data that exists only in a region that cannot replicate it.
    public typealias Stranded = MergedJSONMessage<
        RegionWithUnreplicatedData, ReplicationBacklogEstimate
    >

    /// The changes of one table that arrived from one region in a sliding window.
    public struct LagWindowStats: ControlAPIMessage {
        public var table = ""
        public var source = ""
        public var destination = ""
        /// In seconds; zero if nothing arrived.
        public var window = 0
        public var count: UInt64?
        /// False if a node's samples may be missing.
        public var isWhole = false
        public var p50Us: UInt64?
        public var p90Us: UInt64?
        public var p99Us: UInt64?
        public var maxUs: UInt64?
        public var untilSentP50Us: UInt64?
        /// The bounds of the configured delay, and of the p99 lag above it; absent if unknown.
        @OmitIfNil public var configuredUsMin: UInt64?
        @OmitIfNil public var configuredUsMax: UInt64?
        @OmitIfNil public var overheadP99UsMin: UInt64?
        @OmitIfNil public var overheadP99UsMax: UInt64?
        @OmitIfNil public var overheadUnknownReason: String?
        /// Present only if nodes run on other hosts.
        @AbsentOrNullable public var clockOffsetNs: Int64??
        @AbsentOrNullable public var clockErrorNs: UInt64??
        public init() {}
    }

    /// Each quantity has an exact value, a lower bound and an upper bound, or null if unknown.
    public struct ReplicationBacklogEstimate: ControlAPIMessage {
        public var backlogChanges: UInt64?
        public var backlogChangesMin: UInt64?
        public var backlogChangesMax: UInt64?
        public var backlogBytes: UInt64?
        public var backlogBytesMin: UInt64?
        public var backlogBytesMax: UInt64?
        public var watermarkAgeUs: UInt64?
        public var watermarkAgeUsMin: UInt64?
        public var watermarkAgeUsMax: UInt64?
        /// The time since the source last responded; null if it never has.
        public var sourceHeardMs: UInt64?
        public init() {}
    }

    public struct RegionWithUnreplicatedData: ControlAPIMessage {
        public var region = ""
        public var answers = false
        public var hasGlobalTables = false
        /// The first 100 of the tables that no other region has.
        public var ownTables: [String] = []
        public var ownTableCount = 0
        public init() {}
    }
}
