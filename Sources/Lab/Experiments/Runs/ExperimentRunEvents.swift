import CommandKit
import DNSFailover
import ExperimentMetrics
import JSON
import Primitives
import RunReports
import Services
import Topology

/// The outcome of one step.
struct StepResult: Sendable {
    var step: ExperimentPlan.Step
    /// The step's start on the history's clock; nil if it never started.
    var begunAt: Nanoseconds?
    var endedAt: Nanoseconds?
    /// When a fault was planned to start on a real cluster, on the same clock.
    var dueAt: Nanoseconds?
    /// How long after ``dueAt`` the last affected process confirmed the fault.
    var startDelay: Nanoseconds?
    /// The probes' measurements before and after the fault, from the control API.
    var proof: JSONValue = []
    /// `f1`, for a fault.
    var fault: String?
    /// The step's effect, such as the number of requests that it hit.
    var outcome: String?
    /// Whether the fault made a function get a message twice, which the history does not show.
    var hasDuplicatedMessages = false
    /// Why it failed, or was not taken.
    var problem: String?
    /// For an FIS template, the stop condition or assertion that the program triggered.
    var finding: String?
    /// For an FIS template, the parts that were not evaluated, and sentences for the summary.
    var omissions: [String] = []
    var notes: [String] = []

    /// Records the hits of a fault that selects requests; without any, it has tested nothing.
    mutating func recordFaultHits(_ hits: UInt64?, reasonIfNone reason: String?) {
        if let hits, hits > 0 {
            return self.outcome = "hit " + DisplayFormat.pluralize(Int(hits), "request")
        }
        let problem = hits == nil ? "its hits are unknown" : "it hit no request"
        self.problem = problem + (reason.map { " (\($0))" } ?? "")
    }

    mutating func recordDeliveredChanges(count: Int) {
        guard count > 0 else { return self.problem = "it delivered no change" }
        self.outcome = "delivered " + DisplayFormat.pluralize(count, "change")
    }
}

/// The result of the `verify` command.
struct VerifyOutcome: Sendable {
    var command: String
    var result: ExpectationResult
    /// `exit 1`, or why the command has no result.
    var text: String
    /// The last lines of the output, not escaped.
    var lastOutput = ""
    /// The file with the output; nil if the command did not start.
    var logPath: String?
}

/// The raw events of a run, before metrics are computed.
struct ExperimentRunEvents: Sendable {
    /// The program's first request, or the probe's first success, on the record's clock.
    var firstRequest: Nanoseconds?
    var steps: [StepResult] = []
    var services: [ServiceCopyOutcome] = []
    /// The reason that the services may not have followed the faults, if any.
    var applicationProblem: String?
    var unappliedSettings = UnappliedSettings()
    var verify: VerifyOutcome?
    var journeys: RunReport.Journeys?
    /// The calls of the journeys that the report may show, by their numbers.
    var journeyTraces: [Int: RunReport.Journeys.Trace] = [:]
    /// The number of items that TTL deleted just before the recheck and `verify`, by table.
    ///
    /// A table without such an item has no entry.
    var expiredItems: [String: Int] = [:]
    /// The same for all TTL deletes until then, those after the measurement included.
    var allExpiredItems: [String: Int]?
    /// The time after which the history is ignored, because services or `verify` go on.
    var measuredUntil: Nanoseconds?
    var programEnd: ManagedChildProcess.ExitReason?
    /// The reason that the program's result is unknown, if any.
    var programProblem: String?
    /// Sentences for the summary about the run's setup, such as the replicas that it added.
    var notes: [String] = []
    /// Sentences about what the programs did that the verdict does not reflect.
    var warnings: [String] = []
    /// Whether a service or the gateway missed a timeout, which a busy machine can cause.
    var hasStalled = false
    /// The time at which the program exited by itself.
    var programEndedAt: Nanoseconds?
    /// The time at which the run signalled the program to stop.
    var programStoppedAt: Nanoseconds?
    /// The reason that the regions are not known to have converged, if any.
    var difference: String?
    /// Whether an awaited program was stopped before it finished.
    var isCutShort = false
    /// The reason that triggers may still have undelivered changes, if any.
    var undelivered: String?
    var findings = TableOperationResults()
    /// Whether the user pressed Ctrl-C.
    var isInterrupted = false
    /// The generated load's requests, with their intended start times.
    var attempts: [ClientAttempt]?
    var caches = CacheAccessLog()
    /// The changes of the router or the global endpoint; nil without either.
    var routes: [RouteChange]?
    var routerEvents: [RouteEvent] = []
    var operatorActions: [OperatorAction] = []
    var observation = ExperimentRunMetadata()
    /// The number of the probe's failed calls, by cause.
    var probeFailures: [String: Int] = [:]
    /// Why no call of the probe or through the router succeeded, so that no fault was injected.
    var probeProblem: String?
    var throttling = CapacityMonitor.Findings()
    /// The settings that a real global endpoint reported, which may not be those of the plan.
    var globalEndpoint: RoutingSettings?
    /// Whether real processes ran, whose lag includes Atoll's overhead.
    var isReal = false
    /// The topology of the real cluster, with its actual lag and capacity; nil if it is unknown.
    var topology: Topology?

    /// Records a real cluster's settings; `reported` is nil if the run started the cluster.
    mutating func recordClusterSettings(topology: Topology?, reported: TopologyChoices?) {
        (self.isReal, self.topology) = (true, topology)
        guard let reported else { return }
        let isKnown = reported.replication != nil && reported.capacity != nil
        self.topology = isKnown ? topology?.applying(reported) : nil
    }
}

extension RouteChange {
    /// Converts a router's events, marking a gap if its buffer was full.
    static func fromRouterEvents(
        from events: [RouteEvent],
        capacity: Int = FailoverRouter.eventsMax
    ) -> [RouteChange] {
        let changes = events.compactMap(RouteChange.init)
        guard events.count >= capacity else { return changes }
        return [RouteChange(.logTruncated, at: events[0].at.nanoseconds)] + changes
    }

    /// Returns nil for an event that is not part of a failover.
    private init?(_ event: RouteEvent) {
        let time = event.at.nanoseconds
        switch event.kind {
        case .unhealthy: self.init(.detected, at: time)
        case .switchedOff: self.init(.switched, at: time, region: event.region)
        case .switchedOn: self.init(.switchedOn, at: time, region: event.region)
        // An empty DNS response redirects no client.
        case .responseChanged where !event.region.isEmpty: self.init(.dnsChanged, at: time)
        case .redirected: self.init(.redirected, at: time)
        case .responseChanged, .checkFailed, .checkPassed, .healthy, .recordEmptied,
            .recordRestored:
            return nil
        }
    }
}

extension ExperimentRunEvents {
    /// The time at which the program's own exit ended the traffic, if it did.
    var workloadExitTime: Nanoseconds? {
        self.observation.ending == .programExited ? self.observation.until : nil
    }
}
