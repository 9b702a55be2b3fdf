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
    public struct Origin: Hashable, Sendable {
        public var location: String
        /// The time since which the customer, or its connection, has used only this region.
        public var routedSince: HistoryTime
        /// Whether an open connection kept the call from the region that DNS gives the customer.
        public var isStuck: Bool
        /// The time for which the router holds a call before its copy receives it.
        public var delay: HistoryTime = 0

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
        /// The number of earlier calls for the same step.
        public var attempt: Int

        public init(journey: Int, step: Int, attempt: Int = 0) {
            self.journey = journey
            self.step = step
            self.attempt = attempt
        }
    }

    /// The properties that many calls have in common.
    fileprivate struct Common: Hashable, Sendable {
        var method: String
        var region: String?
        var isProbe: Bool
        var isMeasurement = false
        var service: String?
        var origin: Origin?
        var journeyStep: JourneyStep?
        var reply: JourneyReply?
    }

    /// The time from the request to the outcome, on the history's clock.
    public var span: HistoryInterval
    /// The request target, with its query.
    public var path: String
    fileprivate var common: Shared<Common>
    private var statusCode: Int16?
    public var outcome: Outcome
    /// Whether the call was the first of several on its connection.
    public fileprivate(set) var opensSession = false
    /// Whether the journey's customer was served; nil until the call has been judged.
    var isAccepted: Bool?

    public var method: String { self.common.value.method }
    /// The region that the router chose, if any.
    public var region: String? { self.common.value.region }
    /// Whether the experiment's probe made the call.
    public var isProbe: Bool { self.common.value.isProbe }

    /// Whether Atoll made the call for itself, to rehearse a journey or to time a stale read.
    public var isMeasurement: Bool {
        get { self.common.value.isMeasurement }
        set { self.update { $0.isMeasurement = newValue } }
    }

    /// The service that has the call's path, if the call reached a region.
    public var service: String? {
        get { self.common.value.service }
        set { self.update { $0.service = newValue } }
    }

    public var status: Int? {
        get { self.statusCode.map { Int($0) } }
        set { self.statusCode = newValue.map { Int16(clamping: $0) } }
    }

    /// Nil if the call reached no region, or if its customer is unknown.
    public var origin: Origin? {
        get { self.common.value.origin }
        set { self.update { $0.origin = newValue } }
    }

    public var journeyStep: JourneyStep? {
        get { self.common.value.journeyStep }
        set { self.update { $0.journeyStep = newValue } }
    }

    /// Nil until the journey has its response, and for a read that only measures staleness.
    public var reply: JourneyReply? { self.common.value.reply }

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
        self.path = path
        self.common = Shared(Common(method: method, region: region, isProbe: isProbe))
        self.outcome = outcome
        self.status = status
    }

    fileprivate mutating func update(_ change: (inout Common) -> Void) {
        var common = self.common.value
        change(&common)
        if common != self.common.value { self.common = Shared(common) }
    }
}

/// The calls that a router carried, up to a limit.
public struct RoutedCallLog: Sendable {
    /// What the queue of a service with a `capacity` did with a call.
    public enum Admission: Equatable, Sendable {
        case waited(HistoryTime)
        case shed
    }

    /// The time at which a copy ended an abandoned call, which is `.max` until it has.
    public typealias LateEnd = (time: HistoryTime, status: Int?)

    /// The name of the service behind the router.
    public var service: String?
    /// The other services, which get the calls to some paths.
    public var pathServices: [String] = []
    /// The journey's steps; empty without a journey.
    public var journeyRules: [JourneyRule] = []
    /// The journeys whose data the recheck did not find; nil before the recheck.
    public var missingJourneys: Set<Int>?
    /// The first calls between copies in different regions.
    public var copyCalls: [CopyCall] = []
    /// Whether any response was an event stream, whose call ends with its head.
    public var hasEventStreams = false
    public private(set) var calls: [RoutedCall] = []
    /// Both are by the index of the call.
    private(set) var admissions: [Int: Admission] = [:]
    public var lateEnds: [Int: LateEnd] = [:]
    /// The start of the earliest call that did not fit.
    ///
    /// The metrics know nothing after it.
    public private(set) var fullSince: HistoryTime?
    private let capacity: Int
    /// The instances that recent calls share.
    private var recent: Set<Shared<RoutedCall.Common>> = []

    private static let recentCommonMax = 4_096
    private static let pathBytesMax = 200
    private static let methodBytesMax = 15

    public init(service: String? = nil, capacity: Int = 2_000_000) {
        self.service = service
        self.capacity = capacity
    }

    var journeySteps: [String] { self.journeyRules.map { $0.name } }
    var services: [String] { (self.service.map { [$0] } ?? []) + self.pathServices }

    /// Adds a call, in any order, and returns its index, or nil if the log is full.
    @discardableResult
    public mutating func append(_ call: RoutedCall) -> Int? {
        guard self.calls.count < self.capacity else {
            self.fullSince = min(self.fullSince ?? .max, call.span.from)
            return nil
        }
        var call = call
        call.path = Self.truncate(call.path, to: Self.pathBytesMax)
        call.update { $0.method = Self.truncate($0.method, to: Self.methodBytesMax) }
        if self.recent.count >= Self.recentCommonMax { self.recent = [] }
        call.common = self.recent.insert(call.common).memberAfterInsert
        self.calls.append(call)
        return self.calls.count - 1
    }

    private static func truncate(_ text: String, to bytes: Int) -> String {
        text.utf8.count <= bytes ? text : String(decoding: text.utf8.prefix(bytes), as: UTF8.self)
    }

    public mutating func markSessionStart(_ index: Int) { self.calls[index].opensSession = true }

    public mutating func record(_ admission: Admission, of index: Int) {
        self.admissions[index] = admission
        if case .waited(let wait) = admission, wait > 0 { self.calls[index].origin?.delay += wait }
    }

    /// Records what a journey observed of one of its calls.
    public mutating func record(_ reply: JourneyReply, of index: Int) {
        precondition(self.calls[index].journeyStep != nil, "only a journey's call has a reply")
        self.calls[index].update { $0.reply = reply }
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
