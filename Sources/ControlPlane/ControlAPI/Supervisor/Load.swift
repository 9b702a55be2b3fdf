import HTTP
public import JSON

extension SupervisorAPI {
    public static let load = Route<NoParameters, LoadGeneratorStatus>(
        .get,
        "/v1/load",
        "Reports the generated traffic, and the results of the latest outages."
    )
    public static let startLoad = Route<LoadGeneratorRequest, LoadGeneratorStatus>(
        .post,
        "/v1/load",
        "Starts generated traffic in place of any that is running."
    )
    public static let stopLoad = Route<NoParameters, LoadGeneratorStatus>(
        .delete,
        "/v1/load",
        "Stops the generated traffic."
    )

    public struct LoadGeneratorRequest: ControlAPIMessage {
        /// Requests per second, in all regions together.
        @OmitIfNil public var rate: Int?
        @OmitIfNil public var regions: [String]?
        @OmitIfNil public var readPercent: Int?
        /// The share of the requests that go to one key.
        @OmitIfNil public var hotPercent: Int?
        @OmitIfNil public var table: String?
        /// Whether clients leave a failed region, and return when it recovers.
        @OmitIfNil public var failover: Bool?
        /// The requests per second that each region admits from a queue.
        @OmitIfNil public var capacity: Int?
        /// The longest wait in that queue; a request that would wait longer is rejected.
        @OmitIfNil public var shedMs: Int?
        /// How often a client repeats a request that fails.
        @OmitIfNil public var retries: Int?
        public init() {}
    }

    /// The running traffic, or else the latest.
    public struct LoadGeneratorStatus: ControlAPIMessage {
        public var isRunning = false
        /// The request with its defaults filled in; nil before the first start.
        public var settings: LoadGeneratorRequest?
        public var hotKey: String?
        public var regions: [Region] = []
        /// The latest outages that had clients, the oldest first.
        ///
        /// Nil if the supervisor is of a release that measures none.
        @OmitIfNil public var outages: [OutageResult]?
        public init() {}

        public struct Region: ControlAPIMessage {
            public var region = ""
            /// The requests that have succeeded.
            public var reads = 0
            public var writes = 0
            public var failed = 0
            /// The requests that were due while too many others were waiting for a response.
            public var skipped = 0
            public var lastError: String?
            /// The region to which this region's clients now send their requests; nil if unknown.
            @OmitIfNil public var servedBy: String?
            public init() {}
        }
    }
}
