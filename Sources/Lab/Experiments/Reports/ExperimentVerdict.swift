import CommandKit
import ExperimentMetrics
import Primitives
import RunReports

/// The verdict of an experiment: PASS, FAIL or INCONCLUSIVE.
struct ExperimentVerdict {
    private let record: RunRecord

    init(_ record: RunRecord) { self.record = record }

    /// Writes the checks, the verdict and its reason.
    ///
    /// An invalid run is inconclusive. In a valid one, a failure overrides missing evidence.
    func write(to report: inout RunReport) {
        let record = self.record
        let checks = record.evaluateChecks()
        let failures = checks.filter { $0.result == .failed }.map { $0.failure ?? $0.text }
        let timing = FaultTimingCheck(outages: record.measures.outages)
        report.expectations = checks
        report.verdict = .inconclusive
        if let reason = timing.describeFirstLateFault(among: record.events.steps) {
            report.reason = reason
            report.isOverloaded = true
        } else if let reason = record.earlyThrottlingReason {
            report.reason = reason
        } else if !failures.isEmpty {
            report.verdict = .failed
            report.reason = ExpectationFailureText.summarizeFailures(failures, of: checks.count)
        } else if let reason = Self.findInconclusiveReason(
            plan: record.plan,
            events: record.events,
            measurements: record.measures
        ) {
            report.reason = reason
            report.isOverloaded = record.events.hasStalled
        } else if let reason = record.events.unappliedSettings.problem
            ?? record.unrelatedTablesReason
        {
            report.reason = reason
        } else if let reason = record.missingLimitReason(among: checks) {
            report.reason = reason
        } else if let open = checks.first(where: { $0.result != .passed }) {
            report.reason = "\(open.text): \(open.reason ?? "unknown")"
            report.inconclusiveExpectation = open.text
            report.isOverloaded = record.plan.expectations.contains {
                record.overhead?.inconclusiveReason(for: $0) != nil
            }
        } else {
            report.verdict = .passed
            report.reason =
                checks.count == 1
                ? "the expectation was met" : "all \(checks.count) expectations met"
            let omissions = record.events.steps.flatMap(\.omissions).joined(separator: ", ")
            if !omissions.isEmpty { report.reason += "; not evaluated: " + omissions }
        }
    }

    /// Returns why the run's metrics cannot support a pass, if there is a reason.
    private static func findInconclusiveReason(
        plan: ExperimentPlan,
        events: ExperimentRunEvents,
        measurements measures: RunMeasurements
    ) -> String? {
        if events.isInterrupted { return "the run was interrupted" }
        if let problem = events.probeProblem ?? events.programProblem ?? events.applicationProblem {
            return problem
        }
        if events.isCutShort {
            return "the program was stopped before it finished, so its result is unknown"
        }
        if let silence = measures.inconclusiveReason { return silence }
        let missed = events.steps.filter { $0.begunAt == nil && $0.problem == nil }
        if let first = missed.first {
            let region = "(the busiest region)"
            let text = ExperimentPlan.substituteBusiestRegion(region, in: first.step.text)
            return
                "the program ended before \"\(text)\" was due; run it for longer, or "
                + "use an experiment with earlier steps"
        }
        // A region that lost all its data cannot be expected to match the others.
        if let difference = events.difference, measures.wipes.isEmpty { return difference }
        if let failed = events.steps.first(where: { $0.problem != nil }) {
            return "\"\(failed.step.text)\" failed: \(failed.problem ?? "")"
        }
        // A fault that has held or hit a request has certainly met the program.
        let lastFault = events.steps.last {
            $0.step.isFault && $0.step.barrier == nil && !$0.step.selectsRequests
        }?.begunAt
        if let ended = events.programEndedAt, let lastFault, ended < lastFault + 1_000_000_000 {
            return "the program ended within 1 s of the last fault's start"
        }
        if let reason = measures.unmetEmptyRecordReason { return reason }
        return measures.untestedApplicationReason ?? self.earlyExitReason(plan, events: events)
            ?? plan.scenario?.inconclusiveReason(events, measures)
    }

    /// Reports a load tool that left part of a fault, and the recovery, without customers.
    ///
    /// A fault that depends on requests ends with its program by design, except in a scenario.
    private static func earlyExitReason(_ plan: ExperimentPlan, events: ExperimentRunEvents)
        -> String?
    {
        let isScenario = plan.scenario != nil
        guard isScenario || !plan.services.isEmpty, let exit = events.workloadExitTime else {
            return nil
        }
        return events.steps.first {
            $0.step.duration > 0 && exit < ($0.begunAt ?? 0) + $0.step.duration
                && (isScenario || $0.step.request == nil && !$0.step.selectsRequests)
        }.map {
            "the program ended before \"\($0.step.text)\" was healed; "
                + "let it run until Atoll stops it"
        }
    }
}
