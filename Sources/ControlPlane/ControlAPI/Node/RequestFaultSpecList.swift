import HTTP
public import JSON

extension GatewayAPI {
    public static let setRequestRules = Route<RequestFaultSpecList, FaultRuleStatusList>(
        .post,
        "/_atoll/request-rules",
        "Replaces the request faults; a rule that stays keeps its counters."
    )
    public static let requestHits = Route<NoParameters, FaultRuleStatusList>(
        .get,
        "/_atoll/request-rules",
        "Reports the requests that each request fault has hit."
    )
}

/// Selects requests for a fault; a nil member selects all.
public struct RequestSelector: ControlAPIMessage, Hashable {
    @OmitIfNil public var region: String?
    @OmitIfNil public var operations: [String]?
    @OmitIfNil public var table: String?
    @OmitIfNil public var index: String?
    /// A pattern such as `pk=stock#*`.
    @OmitIfNil public var key: String?
    /// The first of the selected requests to hit, counted from 1.
    @OmitIfNil public var nth: UInt64?
    /// The number of hits; the default is one with ``nth``, and otherwise unlimited.
    @OmitIfNil public var times: UInt64?
    @OmitIfNil public var sharePpm: UInt64?
    @OmitIfNil public var seed: UInt64?
    public init() {}
}

/// An effect for selected requests.
public struct RequestFaultSpec: ControlAPIMessage, Hashable {
    /// The ID of the fault's occurrence, such as `f3` or `f3.2`.
    public var id = ""
    /// A request effect, or the shape `refuse`, `silent`, `errors` or `slow` of an endpoint fault.
    public var effect = ""
    public var selector = RequestSelector()
    /// An exception's name or an HTTP status; for a lost response also `reset` or `timeout`.
    @OmitIfNil public var error: String?
    /// The length of a delay, or how long a late write waits at most.
    @OmitIfNil public var latencyUs: UInt64?
    /// For `silent`: whether the writes execute when the rule is removed.
    @OmitIfNil public var deliversInFlight: Bool?
    public init() {}
}

public struct RequestFaultSpecList: ControlAPIMessage {
    public var rules: [RequestFaultSpec] = []
    public init() {}
}

public struct FaultRuleStatusList: ControlAPIMessage {
    public var rules: [FaultRuleStatus] = []
    /// In the response to a change: the final counters of the rules that it removed.
    @OmitIfNil public var removed: [FaultRuleStatus]?
    public init() {}
}

/// The counters and latest hits of one request fault.
public struct FaultRuleStatus: ControlAPIMessage {
    public var id = ""
    /// The selected requests to which the effect can apply.
    public var matched: UInt64 = 0
    public var hitCount: UInt64 = 0
    /// The latest hits, oldest first.
    public var hits: [AffectedRequest] = []
    /// The selected requests to which the effect cannot apply, and the latest reason.
    public var skipped: UInt64 = 0
    public var skipReason: String?
    public init() {}

    public struct AffectedRequest: ControlAPIMessage {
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

extension OmitIfNil: Hashable where Value: Hashable {
    public func hash(into hasher: inout Hasher) { hasher.combine(self.wrappedValue) }
}
