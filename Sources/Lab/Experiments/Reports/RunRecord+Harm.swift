import CommandKit
import ExperimentMetrics
import Journeys
import RunReports

/// The harm that excludes a pass although no expectation names it.
extension RunRecord {
    /// Returns a limit of zero for each implicit metric that the experiment does not limit itself.
    func evaluateImplicitChecks() -> [RunReport.Check] {
        ExperimentMetric.implicit.compactMap { metric in
            let subject = MetricSelector(metric)
            let isAudit = metric == .missing && self.plan.journey?.hasRecheck == true
            let reading = self.measures.measureMetric(subject)
            guard !self.plan.expectations.contains(where: { $0.subject.metric == metric }),
                metric != .dropped || !self.trustsResponses,
                isAudit || reading.value != nil && reading != .known(0)
            else { return nil }
            var check = self.evaluate(Expectation("\(metric.rawValue) = 0", subject, .equal, 0))
            check.kind = isAudit ? .metric : .harm
            return check
        }
    }

    /// Whether `of router` states that customers do not depend on the service's writes.
    private var trustsResponses: Bool {
        self.plan.expectations.contains {
            $0.subject.isRouterOnly && $0.subject.route == nil && $0.subject.metric != .latency
        }
    }

    /// Describes the tables that copies created for themselves, unless the file selects others.
    var unrelatedTablesReason: String? {
        let isSelective = self.plan.expectations.contains {
            $0.subject.metric.countsLosses && $0.subject.table != nil
        }
        return self.plan.services.isEmpty || isSelective
            ? nil : self.measures.unrelatedTablesReason()
    }

    /// Returns why a limit on downtime that was met could not have failed, if that is so.
    ///
    /// A scenario chooses the length of its outage, and has its own rule.
    func untestedLimitReason(_ expectation: Expectation) -> String? {
        guard self.plan.scenario == nil, Self.limitsDowntime(expectation), self.plan.router != nil,
            !expectation.subject.selectsRequests,
            let outage = self.measures.unmitigatedOutage(expectation.subject),
            !outage.hasPartialFailover
        else { return nil }
        return "nothing failed over, and service returned only when \"\(outage.text)\" was healed; "
            + "make that fault last longer than the limit"
    }

    private static func limitsDowntime(_ expectation: Expectation) -> Bool {
        [.rto, .unavailable, .errorWindow].contains(expectation.subject.metric)
            && expectation.relation.isUpperBound
    }

    /// Names the route or the trigger behind an implicit metric.
    func describeHarm(_ subject: MetricSelector) -> RunReport.Evidence.Harm? {
        if subject.metric == .dropped,
            let main = self.measures.droppedWrites(on: subject.table).first
        {
            return .init {
                $0.table = main.table
                $0.route = main.route
            }
        }
        guard subject.metric == .discardedRecords,
            let worst = self.measures.exercisedTriggers(on: subject.table).max(by: {
                $0.discarded < $1.discarded
            })
        else { return nil }
        return .init {
            $0.table = worst.table
            $0.region = worst.region
            $0.error = worst.lastError
        }
    }

    func describeUnjudgedHarm(in report: RunReport) -> [String] {
        var notes = self.measures.exercisedTriggers().filter { !$0.isEnabled }.map {
            "The run did not test \($0.name), which is disabled."
        }
        if self.plan.journey?.hasRecheck == false {
            notes.append(
                "The journey checks no confirmed data. Add recheck: true to a step that reads it."
            )
        }
        if let count = self.events.journeys?.recheck?.staleReads, count > 0 {
            notes.append(
                "Some customers could not at once read their confirmed data (stale reads)."
            )
        }
        let hasFailedOnLosses = report.expectations.contains {
            $0.result == .failed && $0.metric?.countsLosses == true
        }
        if hasFailedOnLosses, let first = report.causes.first,
            report.causes.count == report.causeCount,
            report.causes.allSatisfy({ $0.severity == .harmless })
        {
            notes.append(
                "Every lost write had the same result as the write that won. If that is harmless, "
                    + "count only the items that matter, "
                    + "as in lost on \(first.table) prefix PREFIX = 0."
            )
        }
        guard report.verdict == .passed else { return notes }
        if let reason = self.measures.unrelatedTablesReason() {
            notes.append("The regions \(reason).")
        }
        if let main = self.measures.droppedWrites().first {
            notes.append("Calls to \(main.route) succeeded without their writes to \(main.table).")
        }
        // Generated load has no failover to test.
        if !self.plan.hasLoad, self.plan.expectations.contains(where: Self.limitsDowntime),
            let outage = self.measures.unmitigatedOutage(MetricSelector(.rto))
        {
            notes.append(
                "Only the heal of \"\(outage.text)\" restored service, "
                    + "so a longer outage can exceed the limit."
            )
        }
        return notes
    }
}
