import HTTP
public import JSON

extension GatewayAPI {
    public static let openCaller = Route<Caller, CallerPort>(
        .post,
        "/_atoll/callers/open",
        "Opens the endpoint of a service's copy, or renews its lease."
    )
    public static let closeCallers = Route<CallerRun, Acknowledgment>(
        .post,
        "/_atoll/callers/close",
        "Closes the endpoints of a run's copies, and their connections."
    )
    public static let setCallerLinks = Route<CallerLinks, Acknowledgment>(
        .post,
        "/_atoll/callers/links",
        "Replaces the state of the network between copies and regions."
    )

    /// A service's copy in one region.
    ///
    /// Its run repeats the request, with ``port``, while the copy needs the endpoint. This restores
    /// the endpoint after a gateway restart. An endpoint closes 30 seconds after the last request.
    public struct Caller: ControlAPIMessage {
        /// The application ID that the SDKs of trigger functions send in their User-Agent.
        public static let triggerAppID = "atoll-trigger"
        /// The most endpoints that a gateway keeps open.
        public static let countMax = 1_024

        public var run = ""
        public var service = ""
        public var region = ""
        /// The port that an earlier response named; nil takes any free port.
        @OmitIfNil public var port: UInt16?
        /// The role that must allow each of the caller's DynamoDB requests; nil allows them all.
        @OmitIfNil public var role: CallerRole?
        public init() {}
    }

    public struct CallerRole: ControlAPIMessage {
        public var name = ""
        /// The role's IAM policies, each as JSON text.
        public var policies: [String] = []
        public init() {}
    }

    public struct CallerPort: ControlAPIMessage {
        public var port: UInt16 = 0
        /// The first distinct messages with which the caller's role has denied requests.
        @OmitIfNil public var denials: [String]?
        public init() {}
    }

    public struct CallerRun: ControlAPIMessage {
        public var run = ""
        public init() {}
    }

    /// The network as copies see it; their calls wait until the gateway has received it once.
    public struct CallerLinks: ControlAPIMessage, Equatable {
        /// A pair of regions that is absent has no delay and is not cut.
        public var links: [CallerLink] = []
        /// The dead or frozen regions; their copies' calls never execute.
        public var stoppedRegions: [String] = []
        public init() {}
    }

    /// One direction between two different regions.
    public struct CallerLink: ControlAPIMessage, Equatable {
        public var from = ""
        public var to = ""
        @ZeroIfAbsent public var delayUs: UInt64 = 0
        @ZeroIfAbsent public var cut = false
        public init() {}
    }
}
