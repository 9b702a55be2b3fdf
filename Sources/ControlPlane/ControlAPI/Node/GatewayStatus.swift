import HTTP
public import JSON

extension GatewayAPI {
    public static let status = Route<NoParameters, Status>(
        .get,
        "/_atoll/status",
        "Reports each region's traffic, faults and nodes."
    )
    public static let usage = Route<NoParameters, ErrorCountReport>(
        .get,
        "/_atoll/usage",
        "Counts the errors that the gateway itself returned."
    )
    public static let countUnsent = Route<UnsentRequests, Acknowledgment>(
        .post,
        "/_atoll/requests/unsent",
        "Counts generated requests that failed before they reached the gateway."
    )
    public static let drain = Route<NodeAPI.DrainRequest, NodeDrainStatus>(
        .post,
        "/_atoll/drain",
        "Sends a node no new requests for a time."
    )
    public static let reload = Route<NoParameters, Acknowledgment>(
        .post,
        "/_atoll/reload",
        "Rereads the regions and their nodes."
    )
    public static let logEvent = Route<AnnotateHistoryRequest, Acknowledgment>(
        .post,
        "/_atoll/remark",
        "Adds a line of text to the recorded history."
    )

    public struct Status: ControlAPIMessage {
        public var port: UInt16 = 0
        public var history: HistoryRecordingStatus?
        public var traces: NodeAPI.TraceStatus?
        public var regions: [RegionStatus] = []
        /// The region of the latest request that was rejected because the cluster lacks it.
        @OmitIfNil public var lastUnknownRegion: String?
        /// The number of calls that were rejected, for each AWS service that nothing provides.
        @OmitIfNil public var unprovidedCalls: [String: Int]?
        public init() {}
    }

    public struct HistoryRecordingStatus: ControlAPIMessage {
        public var file = ""
        public var operations: UInt64 = 0
        public var error: String?
        public init() {}
    }

    public struct RegionStatus: ControlAPIMessage {
        public var region = ""
        public var port: UInt16 = 0
        public var reads: UInt64 = 0
        public var writes: UInt64 = 0
        public var errors: UInt64 = 0
        /// With ``errors``, these count every operation once.
        public var succeeded: UInt64 = 0
        public var rejected: UInt64 = 0
        public var waiting = 0
        public var requests: UInt64 = 0
        public var failures: UInt64 = 0
        public var retries: UInt64 = 0
        public var refuse = false
        public var silent = false
        @OmitIfNil public var deliversInFlight: Bool?
        @OmitIfNil public var lateRequests: Int?
        @OmitIfNil public var lateRequestsDropped: UInt64?
        /// The ``errors`` whose clients may have half-closed and received a response; nil if none.
        @OmitIfNil public var assumedTimeouts: UInt64?
        public var error: String?
        public var latencyUs: UInt64 = 0
        /// True while the region's DNS record is empty, and nil otherwise.
        @OmitIfNil public var emptyRecord: Bool?
        public var nodes: [NodeConnectionStatus] = []
        public init() {}
    }

    public struct NodeConnectionStatus: ControlAPIMessage {
        public var node = ""
        /// `unknown`, `healthy`, `partial`, `suspect` or `down`.
        public var health = ""
        public var connections = 0
        /// The number of requests in flight.
        public var asked = 0
        public var draining = false
        public init() {}
    }

    public struct ErrorCountReport: ControlAPIMessage {
        /// Changes when the counts restart from zero.
        public var epoch: UInt64 = 0
        public var errors: [ErrorCount] = []
        public init() {}

        public struct ErrorCount: ControlAPIMessage {
            public var region = ""
            public var table = ""
            public var operation = ""
            /// `throttled` or `systemErrors`.
            public var ending = ""
            public var count: UInt64 = 0
            public init() {}
        }
    }

    public struct UnsentRequests: ControlAPIMessage {
        public var region = ""
        public var count: UInt32 = 0
        public init() {}
    }

    public struct NodeDrainStatus: ControlAPIMessage {
        public var asked = 0
        public var used = false
        public var health = ""
        public init() {}
    }

    public struct AnnotateHistoryRequest: ControlAPIMessage {
        /// `fault`, `heal` or `note`, which is the default.
        @OmitIfNil public var type: String?
        public var text = ""
        /// Monotonic nanoseconds; nil means now.
        @OmitIfNil public var at: UInt64?
        /// The ID that pairs a fault with its heal.
        @OmitIfNil public var faultId: String?
        /// The fault as data, in the form that the history has.
        @OmitIfNil public var injected: JSONValue?
        /// A change to record in place of the text.
        @OmitIfNil public var replica: ReplicaChange?
        public init() {}
    }

    /// A replica that the supervisor created or deleted with a request that bypassed the gateway.
    public struct ReplicaChange: ControlAPIMessage {
        public var table = ""
        public var region = ""
        /// The source region of a new replica; nil for a deleted one.
        @OmitIfNil public var source: String?
        public init() {}
    }
}
