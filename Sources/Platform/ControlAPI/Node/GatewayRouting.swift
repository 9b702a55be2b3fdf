import HTTP
public import JSON

extension GatewayAPI {
    public static let routing = Route<NoParameters, Routing>(
        .get,
        "/_atoll/route",
        "Reports the state of the global endpoint."
    )
    public static let setRouting = Route<RoutingRequest, Routing>(
        .post,
        "/_atoll/route",
        "Switches regions on and off."
    )

    /// The routing controls, which `atoll gateway --routes` also takes.
    public struct RoutingRequest: Message, Equatable {
        public var off: [String] = []
        /// False suspends health checks while the cluster starts.
        @Omitted public var checks: Bool?
        public init() {}
    }

    /// `now`, `since` and `at` are monotonic nanoseconds.
    public struct Routing: Message {
        public var name = ""
        public var policy = ""
        public var intervalMs: UInt64 = 0
        public var timeoutMs: UInt64 = 0
        public var threshold = 0
        public var table: String?
        public var ttlMs: UInt64 = 0
        public var negativeTtlMs: UInt64 = 0
        public var now: UInt64 = 0
        public var regions: [Region] = []
        public var answers: [Answer] = []
        public var events: [Event] = []
        public var proxyPort: UInt16 = 0
        public var dnsPort: UInt16 = 0
        public init() {}

        public struct Region: Message {
            public var region = ""
            public var address = ""
            public var healthy = false
            public var since: UInt64 = 0
            public var streak = 0
            public var on = false
            public var emptyRecord = false
            /// Only from the supervisor: `joining` or `leaving` if that keeps the region off.
            @IfPresent public var withheld: String??
            public init() {}
        }

        /// The DNS answer for clients in one region, and the one that the proxy has cached.
        public struct Answer: Message {
            public var from = ""
            public var regions: [String] = []
            public var held: String?
            public var heldForMs: UInt64?
            public init() {}
        }

        public struct Event: Message {
            public var at: UInt64 = 0
            public var kind = ""
            public var region = ""
            public var from: String?
            public init() {}
        }
    }
}
