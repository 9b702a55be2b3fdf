import HTTP
public import JSON

extension SupervisorAPI {
    public static let load = Route<NoParameters, LoadStatus>(
        .get,
        "/v1/load",
        "Reports the generated traffic."
    )
    public static let startLoad = Route<LoadRequest, LoadStatus>(
        .post,
        "/v1/load",
        "Starts generated traffic in place of any that is running."
    )
    public static let stopLoad = Route<NoParameters, LoadStatus>(
        .delete,
        "/v1/load",
        "Stops the generated traffic."
    )

    public struct LoadRequest: Message {
        /// Requests per second, in all regions together.
        @Omitted public var rate: Int?
        @Omitted public var regions: [String]?
        @Omitted public var readPercent: Int?
        /// The share of the requests that go to one key.
        @Omitted public var hotPercent: Int?
        @Omitted public var table: String?
        public init() {}
    }

    /// The running traffic, or else the latest.
    public struct LoadStatus: Message {
        public var isRunning = false
        /// The request with its defaults filled in; nil before the first start.
        public var settings: LoadRequest?
        public var hotKey: String?
        public var regions: [Region] = []
        public init() {}

        public struct Region: Message {
            public var region = ""
            /// The requests that have succeeded.
            public var reads = 0
            public var writes = 0
            public var failed = 0
            /// The requests that were due while too many others were waiting for a response.
            public var skipped = 0
            public var lastError: String?
            public init() {}
        }
    }
}
