import ExperimentMetrics
import Primitives
import ServiceRouting

/// Decides how long a run keeps its traffic going after the last step.
struct RecoveryWaitPolicy: Sendable {
    /// The time from which the limits count: when any router can have reacted to the last step.
    private let start: Nanoseconds
    private let routerDelay: Nanoseconds
    private let subjects: [MetricSelector]
    private let limit: Nanoseconds
    private let mayFailBack: Bool
    let earliestEnd: Nanoseconds

    /// Clients get at least this long, also after their failback.
    private static let least: Nanoseconds = .seconds(2)
    /// After a region is lost permanently, a client may still stall each time it retries there.
    private static let leastAfterLoss: Nanoseconds = .seconds(10)
    private static let failbackMax: Nanoseconds = .seconds(10)
    static let routerDelayMax: Nanoseconds = .seconds(300)

    init(_ plan: ExperimentPlan, since start: Nanoseconds, isEvacuated: Bool) {
        let subjects = plan.expectations.map(\.subject).filter { $0.metric == .rto }
        self.routerDelay = min(plan.router?.switchTime ?? 0, Self.routerDelayMax)
        self.start = start + self.routerDelay
        self.subjects =
            subjects + (plan.probe == nil && plan.router == nil ? [] : [MetricSelector(.rto)])
        self.limit = plan.recoveryLimit ?? 0
        self.mayFailBack = !plan.hasLoad && plan.lostRegions.isEmpty && !isEvacuated
        // A program's availability needs the whole 2 s after the heal in the record.
        let delay = plan.hasLoad ? 0 : LiveVerdictPublisher.recordingDelay
        let afterLoss = max(Self.leastAfterLoss, plan.scenario?.sufficientOutage ?? 0)
        self.earliestEnd =
            start + (plan.lostRegions.isEmpty ? Self.least + delay : afterLoss)
    }

    /// Whether the run waits long enough to conclude that a recovery never came.
    var awaitsRecovery: Bool { self.subjects.contains { $0.region == nil } }

    func isOverdue(at now: Nanoseconds) -> Bool {
        now > self.start + ExperimentLimits.recoveryWait.lowerBound
    }

    /// Returns the time between two measurements that each take `cost`.
    ///
    /// Behind a slow router the wait takes minutes, and must leave the processors to other runs.
    func pause(afterMeasuring cost: Nanoseconds) -> Nanoseconds {
        max(.milliseconds(500), min(cost, .seconds(2)), min(20 * cost, self.routerDelay / 20))
    }

    /// Whether the router's calls alone show that the wait for the failback goes on.
    ///
    /// `absent` are the regions that awaited their failback in the latest measurement, and `calls`
    /// those that began since shortly before it.
    func isFailbackPending(in absent: [String], calls: ArraySlice<RoutedCall>, at now: Nanoseconds)
        -> Bool
    {
        self.mayFailBack && now < self.start + Self.failbackMax
            && absent.contains { region in !calls.contains { $0.region == region } }
            && calls.reversed().contains { $0.isPlainSuccess && $0.span.until + Self.least > now }
    }

    /// Returns what the run is still waiting for; nil if it can end.
    func reasonToWait(_ measures: RunMeasurements, at now: Nanoseconds) -> String? {
        let down = self.subjects.flatMap(measures.measureDowntimes).compactMap(\.unfinished)
        // While the limit may still be met, a later recovery changes the verdict.
        let isOpen =
            down.contains { now - $0.from <= self.limit + Self.least }
            && now < self.start + ExperimentLimits.recoveryWait.upperBound
        if !down.isEmpty, isOpen || !self.isOverdue(at: now) {
            return "waiting for the clients to recover"
        }
        guard self.mayFailBack, measures.healedAt != nil else { return nil }
        let seconds = (self.routerDelay + Self.failbackMax) / .seconds(1)
        let reason = "waiting up to \(seconds) s for the clients to fail back"
        if let time = measures.failbackTime {
            return now < min(time, self.start + Self.failbackMax) + Self.least ? reason : nil
        }
        let isServed = measures.customerAttempts.contains {
            $0.outcome == .served && $0.end + Self.least > now
        }
        return isServed && now < self.start + Self.failbackMax ? reason : nil
    }
}
