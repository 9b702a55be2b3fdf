import HTTP
public import JSON

extension SupervisorAPI {
    public static let requests = Route<RequestLogQuery, RequestLogPage>(
        .get,
        "/v1/requests",
        "Lists the latest client requests after a cursor."
    )
    public static let requestMetrics = Route<RequestMetricsQuery, RequestMetrics>(
        .get,
        "/v1/requests/metrics",
        "Reports each region's requests, errors and latency per second."
    )
}

extension GatewayAPI {
    /// The query parameter that names the region of a request from the dashboard or a bulk put.
    ///
    /// Such a request is recorded and audited, but bypasses faults, the request log and metrics.
    public static let dashboardParameter = "atoll-dashboard"

    /// This is a POST so that only the cluster's user can read the bodies.
    public static let requests = Route<RequestLogQuery, RequestLogWithRawBodies>(
        .post,
        "/_atoll/requests",
        "Lists the latest client requests, unparsed."
    )
    public static let requestMetrics = Route<RequestMetricsQuery, RequestMetrics>(
        .post,
        "/_atoll/requests/metrics",
        "Reports each region's requests, errors and latency per second."
    )

    /// This is a POST so that only the cluster's user can read the bodies.
    public static let requestWindow = Route<RequestWindowQuery, RequestWindowPage>(
        .post,
        "/_atoll/requests/window",
        "Returns the recent client requests with their bodies, from which outages are measured."
    )

    public struct RequestWindowQuery: ControlAPIMessage {
        /// The `next` of the previous page; nil for the first.
        @OmitIfNil public var cursor: UInt64?
        /// The first page may omit the requests that ended before this time.
        public var sinceNs: UInt64 = 0
        public init() {}
    }

    /// Requests in the gateway's own encoding, as base64; all times are of the monotonic clock.
    public struct RequestWindowPage: ControlAPIMessage {
        /// Finished requests, in the order of their ends.
        public var finished = ""
        /// The requests that still wait for a response; nil unless this is the last page.
        @OmitIfNil public var waiting: String?
        public var next: UInt64 = 0
        /// The end of the last request that was skipped before this page, if any was.
        @OmitIfNil public var skippedUntilNs: UInt64?
        /// The start of the gateway.
        public var startedAtNs: UInt64 = 0
        public var nowNs: UInt64 = 0
        public init() {}
    }

    /// Logged requests whose tables, indexes and keys are still to be parsed from their bodies.
    public struct RequestLogWithRawBodies: ControlAPIMessage {
        public var page = RequestLogPage()
        /// One for each request of the page.
        public var bodies: [RequestBodyExcerpt] = []
        public init() {}
    }

    public struct RequestBodyExcerpt: ControlAPIMessage {
        /// The whole body, or its start if there is a ``tail``.
        public var head = ""
        /// The end of a long body.
        @OmitIfNil public var tail: String?
        public init() {}
    }
}

public struct RequestLogQuery: ControlAPIMessage {
    public static let limitMax = 1_000

    /// The `next` of an earlier response.
    @OmitIfNil public var after: UInt64?
    /// The default is 100; if more requests match, the newest are returned.
    @OmitIfNil public var limit: Int?
    @OmitIfNil public var table: String?
    @OmitIfNil public var region: String?
    public init() {}
}

public struct RequestLogPage: ControlAPIMessage {
    /// In the order in which they ended, oldest first.
    public var requests: [LoggedRequest] = []
    /// The sequence number of the latest request, whether or not it matches the filters.
    public var next: UInt64 = 0
    /// The requests after the cursor that were overwritten or lie beyond the limit.
    ///
    /// They are counted whether or not they match the filters.
    public var missed: UInt64 = 0
    /// Changes when the gateway restarts, which resets the sequence numbers.
    public var epoch: UInt64 = 0
    public init() {}
}

/// A client's request that has ended.
public struct LoggedRequest: ControlAPIMessage {
    /// The sequence number, counted from 1.
    public var seq: UInt64 = 0
    /// The arrival time, in milliseconds since 1970.
    public var atMs: UInt64 = 0
    public var region = ""
    public var operation = ""
    /// For a batch or transaction, the table, index and key are those of its first item.
    public var table: String?
    public var index: String?
    /// A key pattern that selects the item, such as `pk=tea`.
    public var key: String?
    /// Nil for an operation that is not on items.
    public var isWrite: Bool?
    /// Whether all reads are strongly consistent; nil if there are none, or if that is unknown.
    public var isConsistent: Bool?
    /// The update expressions of a write, without their values.
    @OmitIfNil public var updates: [String]?
    /// The condition expressions of a write; nil for a read, or if they are unknown.
    @OmitIfNil public var conditions: [String]?
    /// The HTTP status; nil if the client got no response.
    public var status: Int?
    public var error: String?
    /// The time until the response, or until the gateway withheld it or the connection closed.
    public var latencyUs: UInt64 = 0
    /// The ID of the fault that selected the request; nil for a fault of the whole endpoint.
    public var fault: String?
    /// The effect of the last fault that hit the request.
    public var effect: String?
    public init() {}
}

public struct RequestMetricsQuery: ControlAPIMessage {
    public static let secondsMax: UInt64 = 300

    /// The number of seconds; the default is 120.
    @OmitIfNil public var last: UInt64?
    public init() {}
}

/// Time series with one value for each completed second, oldest first.
public struct RequestMetrics: ControlAPIMessage {
    /// The start of the first second, in milliseconds since 1970.
    public var startMs: UInt64 = 0
    public var regions: [Region] = []
    public init() {}

    public struct Region: ControlAPIMessage {
        public var region = ""
        public var requests: [UInt64] = []
        /// Server errors, throttled requests, and requests without a response.
        public var errors: [UInt64] = []
        /// Other errors, such as failed conditions and invalid requests.
        public var rejected: [UInt64] = []
        /// Whether the region's port refused connections, which makes the errors a lower bound.
        @OmitIfNil public var portClosed: [Bool]?
        /// Nil for a second without a response.
        public var p50Us: [UInt64?] = []
        public var p99Us: [UInt64?] = []
        public init() {}
    }
}
