import ExperimentMetrics
import History
import Primitives
import RunReports
import ServiceRouting
import Services
import Topology

/// The plan, the events and the measurements of a finished run, from which its report is made.
///
/// It is a class because these values take several kilobytes.
final class RunRecord: Sendable {
    let plan: ExperimentPlan
    let events: ExperimentRunEvents
    let measures: RunMeasurements
    /// The split of the replication lag; nil for a simulated run.
    let overhead: ReplicationLagBreakdown?

    /// The maximum number of writes and of periods that a report lists.
    static let listedMax = 200

    init(plan: ExperimentPlan, events: ExperimentRunEvents, measures: RunMeasurements) {
        self.plan = plan
        self.events = events
        self.measures = measures
        self.overhead = ReplicationLagBreakdown(measures, events: events)
    }

    var origin: Nanoseconds { self.events.firstRequest ?? self.measures.span.from }

    /// Converts a time on the history's clock to the report's.
    func reportTime(_ time: Nanoseconds) -> Seconds {
        Double((Int64(time) - Int64(self.origin)) / 1_000) / 1e6
    }

    func makeReport(_ identity: RunMetadata) -> RunReport {
        var report = RunReport()
        report.atoll = identity.atoll
        report.host = identity.seed == nil ? .real : .simulation
        report.clock = identity.seed == nil ? self.plan.clock : nil
        report.seed = identity.seed.map { "\($0)" }
        report.startedAt = identity.startedAt
        report.repeat = identity.repeatCommands
        report.originNs = self.origin
        ExperimentVerdict(self).write(to: &report)
        self.addSetup(to: &report)
        self.addMeasurements(to: &report)
        self.addNotices(to: &report)
        self.addCustomers(to: &report)
        if report.verdict != .passed { report.evidence = self.evidence(for: report.expectations) }
        self.addJourneys(to: &report)
        self.addLoad(to: &report)
        report.addConclusions()
        self.addExercise(to: &report)
        return report
    }

    private func addMeasurements(to report: inout RunReport) {
        report.end = self.reportTime(self.measures.span.until)
        if let healedAt = self.measures.healedAt, !report.faults.isEmpty {
            report.healedAt = self.reportTime(healedAt)
            if case .known(let span) = self.measures.measureMetric(MetricSelector(.converged)) {
                report.convergedAt = self.reportTime(healedAt + span)
            }
        }
        report.figures = self.metrics
        report.consistency = self.consistency
        report.lagOverhead = self.overhead?.summary
        let phases =
            self.events.observation.controlPeriod == nil ? self.measures.splitIntoPhases() : []
        report.summary = self.summary(totalDowntime: phases.map(\.downtime).reduce(0, +))
        report.lossSummary = self.lossSummary
        self.addWrites(to: &report, phases: phases)
        let timeline = self.measures.makeTimeline()
        self.addTimeline(timeline, phases: phases, to: &report)
        self.addApplication(to: &report, timeline: timeline)
    }

    /// Describes what the metrics leave out, or where to look if the run ended before any fault.
    private func describeMeasurementGaps(in report: RunReport) -> [String] {
        guard self.events.probeProblem != nil,
            let copy = report.services.first(where: { $0.service == self.plan.router?.service })
        else {
            return self.measures.recoveryNotes
                + self.measures.notes(onServices: self.plan.servicesThatUseTables)
        }
        return [
            "The output of \(copy.name) may show why: \(copy.log). Also check that it uses "
                + "AWS_ENDPOINT_URL_DYNAMODB."
        ]
    }

    private func addNotices(to report: inout RunReport) {
        report.warnings =
            self.describeMeasurementGaps(in: report).map { ReportNotice(.measurement, $0) }
            + (self.events.warnings + self.describeUnjudgedHarm(in: report)).map {
                ReportNotice(.application, $0)
            }
        report.assumptions = self.events.notes.map { ReportNotice(.setup, $0) }
        if let reason = self.plan.voidClockReason {
            let text = "The run kept real time instead of skipping the waiting, because \(reason)."
            report.warnings.append(ReportNotice(.clock, text))
        }
        if report.clock == .skip {
            let text = "The clock skipped the waiting, so latencies are only approximate."
            report.assumptions.append(ReportNotice(.clock, text))
        }
        if report.scenario?.ownExpectations == true {
            let text = "The experiment replaces its expectations for this scenario."
            report.assumptions.append(ReportNotice(.ownExpectations, text))
        }
    }
}
