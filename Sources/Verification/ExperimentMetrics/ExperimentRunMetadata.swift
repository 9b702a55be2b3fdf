public import History
public import Overload

/// The facts about a run that its history lacks: how it ended, and what a probe saw.
public struct ExperimentRunMetadata: Sendable {
    public enum EndReason: Sendable {
        /// The run is still going on, or it did not wait for a recovery.
        case open
        /// The program exited by itself.
        case programExited
        /// The run waited for a recovery as long as it had to.
        case complete
    }

    public var ending = EndReason.open
    /// When the run stopped watching its clients; nil for the end of the last request.
    public var until: HistoryTime?
    /// Whether the first request is the program's first, which it is not in a window of traffic.
    var includesProgramStart = true
    /// The finished calls of the probe, in the order of their starts; nil without a probe.
    public var probe: [ServiceProbeResult]?
    /// The calls that the router carried; nil without a router.
    public var routedCalls: RoutedCallLog?
    /// The customers' schedule and the queues; only for generated load does it have their work too.
    public var load: LoadLog?
    /// The result of rechecking the journeys; nil before that, and without journeys.
    public var missing: MetricReading?
    public var triggers: [TriggerOutcome] = []
    public var messages: [MessageSourceOutcome] = []
    /// The reason why the run ended before functions had finished their messages, if it did.
    public var messageBacklog: String?
    /// The calls to each outside service.
    public var outside: [OutsideCallLog] = []
    /// The names of what the application needed, and nothing provides.
    public var unprovided: Set<String> = []
    /// The regions that never come back.
    public var lostRegions: [String] = []
    /// The primary region of the run's scenario; nil without a scenario.
    public var primary: String?
    /// The period that a scenario without faults measures in their place.
    public var controlPeriod: HistoryInterval?
    /// Whether followers serve eventually consistent reads, so that their delay is part of the lag.
    public var readsFromFollowers = true
    /// The subjects of the run's expectations; they select advice, and never change a metric.
    public var limitedSubjects: [MetricSelector] = []
    /// Only tests set this.
    public var bug: MeterBug?

    public init() {}
}

/// One call to the user's service, from the customer's side.
public struct ServiceProbeResult: Equatable, Sendable {
    public enum Outcome: Sendable { case succeeded, failed, timedOut }

    public var span: HistoryInterval
    public var outcome: Outcome

    public init(_ span: HistoryInterval, _ outcome: Outcome) {
        self.span = span
        self.outcome = outcome
    }
}
