import HTTP
public import JSON

extension GatewayAPI {
    public static let setRequestRules = Route<RequestRules, RuleHits>(
        .post,
        "/_atoll/request-rules",
        "Replaces the request faults; a rule that stays keeps its counters."
    )
    public static let requestHits = Route<NoParameters, RuleHits>(
        .get,
        "/_atoll/request-rules",
        "Reports the requests that each request fault has hit."
    )
}

/// Selects requests for a fault; a nil member selects all.
public struct RequestSelector: Message, Hashable {
    @Omitted public var region: String?
    @Omitted public var operations: [String]?
    @Omitted public var table: String?
    @Omitted public var index: String?
    /// A pattern such as `pk=stock#*`.
    @Omitted public var key: String?
    /// The first of the selected requests to hit, counted from 1.
    @Omitted public var nth: UInt64?
    /// The number of hits; the default is one with ``nth``, and otherwise unlimited.
    @Omitted public var times: UInt64?
    @Omitted public var sharePpm: UInt64?
    @Omitted public var seed: UInt64?
    public init() {}
}

/// An effect for selected requests.
public struct RequestRule: Message, Hashable {
    /// The ID of the fault's occurrence, such as `f3` or `f3.2`.
    public var id = ""
    /// A request effect, or the shape `refuse`, `silent`, `errors` or `slow` of an endpoint fault.
    public var effect = ""
    public var selector = RequestSelector()
    /// An exception's name or an HTTP status; for a lost response also `reset` or `timeout`.
    @Omitted public var error: String?
    /// The length of a delay, or how long a late write waits at most.
    @Omitted public var latencyUs: UInt64?
    /// For `silent`: whether the writes execute when the rule is removed.
    @Omitted public var deliversInFlight: Bool?
    public init() {}
}

public struct RequestRules: Message {
    public var rules: [RequestRule] = []
    public init() {}
}

public struct RuleHits: Message {
    public var rules: [RuleStatus] = []
    /// In the response to a change: the final counters of the rules that it removed.
    @Omitted public var removed: [RuleStatus]?
    public init() {}
}

/// The counters and latest hits of one request fault.
public struct RuleStatus: Message {
    public var id = ""
    /// The selected requests to which the effect can apply.
    public var matched: UInt64 = 0
    public var hitCount: UInt64 = 0
    /// The latest hits, oldest first.
    public var hits: [Hit] = []
    /// The selected requests to which the effect cannot apply, and the latest reason.
    public var skipped: UInt64 = 0
    public var skipReason: String?
    public init() {}

    public struct Hit: Message {
        /// The request's position among the matched requests.
        public var number: UInt64 = 0
        public var region = ""
        public var operation = ""
        public var table: String?
        public var key: String?
        /// The fault's effect, such as `applied; returned 500`.
        public var outcome = ""
        public init() {}
    }
}

extension Omitted: Hashable where Value: Hashable {
    public func hash(into hasher: inout Hasher) { hasher.combine(self.wrappedValue) }
}
