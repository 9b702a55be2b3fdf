public import History

/// One HTTP call that the router received from a customer.
public struct RoutedCall: Equatable, Sendable {
    public enum Outcome: Sendable {
        /// A copy of the service sent a whole response, with any status.
        case responded
        /// The router reached no copy, or the copy's response broke off or timed out.
        case failed
        /// The client closed its connection before the response.
        case abandoned
        /// The call is still waiting, so the end of its span has no meaning.
        case open
    }

    /// The place of a call's customer, and how that customer came to the call's region.
    public struct Origin: Equatable, Sendable {
        public var location: String
        /// The time since which the customer, or its connection, has used only this region.
        public var routedSince: HistoryTime
        /// Whether an open connection kept the call from the region that DNS gives the customer.
        public var isStuck: Bool

        public init(location: String, routedSince: HistoryTime, isStuck: Bool = false) {
            self.location = location
            self.routedSince = routedSince
            self.isStuck = isStuck
        }
    }

    /// The place of a call in a journey that Atoll plays.
    public struct JourneyStep: Hashable, Sendable {
        public var journey: Int
        public var step: Int

        public init(journey: Int, step: Int) {
            self.journey = journey
            self.step = step
        }
    }

    /// The time from the request to the outcome, on the history's clock.
    public var span: HistoryInterval
    public var method: String
    /// The request target, with its query.
    public var path: String
    /// The region that the router chose, if any.
    public var region: String?
    public var status: Int?
    public var outcome: Outcome
    /// Whether the experiment's probe made the call.
    public var isProbe: Bool
    /// Nil if the call reached no region, or if its customer is unknown.
    public var origin: Origin?
    /// Whether the call was the first of several on its connection.
    public fileprivate(set) var opensSession = false
    public var journeyStep: JourneyStep?
    /// Whether the journey's customer was served; nil until that is known.
    public fileprivate(set) var isAccepted: Bool?

    public init(
        span: HistoryInterval,
        method: String,
        path: String,
        region: String? = nil,
        status: Int? = nil,
        outcome: Outcome = .open,
        isProbe: Bool = false
    ) {
        self.span = span
        self.method = method
        self.path = path
        self.region = region
        self.status = status
        self.outcome = outcome
        self.isProbe = isProbe
    }
}

/// The calls that a router carried, up to a limit.
public struct RoutedCallLog: Sendable {
    /// The name of the service behind the router.
    public var service: String?
    /// The other services, which get the calls to some paths.
    public var pathServices: [String] = []
    /// The names of the journey's steps, such as `GET /orders/{id}`.
    public var journeySteps: [String] = []
    /// Whether any response was an event stream, whose call ends with its head.
    public var hasEventStreams = false
    public private(set) var calls: [RoutedCall] = []
    /// The start of the earliest call that did not fit.
    ///
    /// The metrics know nothing after it.
    public private(set) var fullSince: HistoryTime?
    private let capacity: Int

    private static let pathBytesMax = 200
    private static let methodBytesMax = 15

    public init(service: String? = nil, capacity: Int = 2_000_000) {
        self.service = service
        self.capacity = capacity
    }

    var services: [String] { (self.service.map { [$0] } ?? []) + self.pathServices }

    /// Adds a call, in any order, and returns its index, or nil if the log is full.
    @discardableResult
    public mutating func append(_ call: RoutedCall) -> Int? {
        guard self.calls.count < self.capacity else {
            self.fullSince = min(self.fullSince ?? .max, call.span.from)
            return nil
        }
        var call = call
        call.path = String(decoding: call.path.utf8.prefix(Self.pathBytesMax), as: UTF8.self)
        call.method = String(decoding: call.method.utf8.prefix(Self.methodBytesMax), as: UTF8.self)
        self.calls.append(call)
        return self.calls.count - 1
    }

    public mutating func markSessionStart(_ index: Int) { self.calls[index].opensSession = true }

    /// Records a journey's verdict on one of its calls.
    public mutating func judge(_ index: Int, isAccepted: Bool) {
        self.calls[index].isAccepted = isAccepted
    }

    /// Ends a call that was added while open.
    ///
    /// Only its first outcome counts.
    public mutating func finish(
        _ index: Int,
        at time: HistoryTime,
        outcome: RoutedCall.Outcome,
        status: Int? = nil
    ) {
        guard self.calls[index].outcome == .open else { return }
        self.calls[index].span.until = time
        self.calls[index].outcome = outcome
        self.calls[index].status = status
    }
}

/// The metrics of one route of the service.
public struct RouteSummary: Sendable {
    /// The method and the path pattern, such as `POST /orders/*`.
    public var route: String
    public var calls: Int
    /// The number of calls that failed, were late or got an unusual status.
    public var failed: Int
    public var rto: MetricReading
    public var availability: MetricReading
    public var medianLatency: MetricReading
    public var latency99: MetricReading
    public var isProbe = false
}
