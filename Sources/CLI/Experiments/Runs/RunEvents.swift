import CommandKit
import DNSFailover
import ExperimentMetrics
import JSON
import Primitives

/// What became of a step.
struct StepResult: Sendable {
    var step: ExperimentPlan.Step
    /// When it was begun, on the record's clock; nil when its time did not come.
    var begunAt: Nanoseconds?
    var endedAt: Nanoseconds?
    /// When a fault was planned to start on a real cluster, on the same clock.
    var dueAt: Nanoseconds?
    /// How long after ``dueAt`` the last affected process confirmed the fault.
    var startDelay: Nanoseconds?
    /// What probes saw before and after, as the control API tells it.
    var proof: JSONValue = []
    /// `f1`, for a fault.
    var fault: String?
    /// What the step did, such as the number of requests that it hit.
    var outcome: String?
    /// Why it failed, or was not taken.
    var problem: String?
    /// Of a template: what its alarms have said against the program.
    var finding: String?

    /// Records the hits of a fault that selects requests; without any, it has tested nothing.
    mutating func note(hits: UInt64?, lack reason: String?) {
        if let hits, hits > 0 { return self.outcome = "hit " + Figures.count(Int(hits), "request") }
        let problem = hits == nil ? "its hits are unknown" : "it hit no request"
        self.problem = problem + (reason.map { " (\($0))" } ?? "")
    }

    mutating func note(delivered count: Int) {
        guard count > 0 else { return self.problem = "it delivered no change" }
        self.outcome = "delivered " + Figures.count(count, "change")
    }
}

/// What a run did, before anything is measured.
struct RunEvents: Sendable {
    /// The program's first request, or the probe's first success, on the record's clock.
    var firstRequest: Nanoseconds?
    var steps: [StepResult] = []
    var programEnd: RunProgram.End?
    /// When the program ended by itself, likewise.
    var programEndedAt: Nanoseconds?
    /// When the run told it to end, likewise.
    var programStoppedAt: Nanoseconds?
    /// Nil when the regions came to hold the same; else why that is not known.
    var difference: String?
    /// A program that was to end by itself was ended before.
    var isCutShort = false
    /// The cluster ended in the middle: what was measured is of nothing.
    var isClusterGone = false
    /// Why functions of triggers have more to get; nil when they got everything.
    var undelivered: String?
    var findings = Findings()
    /// Somebody pressed Ctrl-C.
    var isInterrupted = false
    /// What our own load saw, with the starts that it intended.
    var attempts: [Attempt]?
    var caches = CacheLog()
    /// What the global endpoint did; nil without one.
    var routes: [RouteChange]?
    var observation = Observation()
    /// The number of the probe's failed calls, by cause.
    var probeFailures: [String: Int] = [:]
    /// Why the probe never succeeded, so that no fault was injected.
    var probeProblem: String?
    /// The model of a cluster that the run did not start.
    var replication: ReplicationModel?
}

extension RouteChange {
    /// Of all the events that a router has; when it has no room for more, some may be gone.
    static func all(of events: [RouteEvent]) -> [RouteChange] {
        let changes = events.compactMap(RouteChange.init)
        guard events.count >= Router.eventsMax else { return changes }
        return [RouteChange(.forgotten, at: events[0].at.nanoseconds)] + changes
    }

    /// Nil for what is no step of a failover.
    private init?(_ event: RouteEvent) {
        let time = event.at.nanoseconds
        switch event.kind {
        case .unhealthy: self.init(.noticed, at: time)
        case .switchedOff: self.init(.switched, at: time)
        // An empty answer leads nowhere.
        case .answerChanged where !event.region.isEmpty: self.init(.answered, at: time)
        case .redirected: self.init(.redirected, at: time)
        case .answerChanged, .checkFailed, .checkPassed, .healthy, .switchedOn, .recordEmptied,
            .recordRestored:
            return nil
        }
    }
}
