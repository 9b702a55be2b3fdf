import CommandKit
import ExperimentMetrics
import History
import RunReports

/// Decides whether a run that met its checks has tested the application.
extension RunRecord {
    /// Records whether a customer met each fault, and withdraws a pass if one met nobody.
    func addExercise(to report: inout RunReport) {
        let outages = self.measures.outages.filter { !$0.isControl }
        guard !outages.isEmpty else { return }
        precondition(outages.count == report.faults.count, "the report lists every fault")
        let exercise = FaultExercise(self.measures)
        let duplicating = self.events.steps.filter(\.hasDuplicatedMessages).map(\.fault)
        for (index, outage) in outages.prefix(Self.listedMax).enumerated() {
            report.faults[index].wasMet =
                duplicating.contains(outage.name) ? true : exercise.wasMet(outage)
        }
        // Generated load tests the database, whose metrics do not depend on a customer's reads.
        guard report.verdict == .passed, !self.plan.hasLoad else { return }
        let unmet = zip(outages, report.faults).filter { $1.wasMet == false }.map(\.0)
        guard let first = unmet.first else { return }
        let others =
            unmet.count > 1 ? " or \(DisplayFormat.pluralize(unmet.count - 1, "other fault"))" : ""
        report.verdict = .inconclusive
        report.reason =
            "no customer met \"\(first.text)\"\(others); "
            + self.suggestExercise(of: first.fault, in: report)
        report.cause = FailureCause(unmetFault: report.reason)
        report.evidence = self.evidence(for: report.expectations)
    }

    /// Returns why a run without `expect` cannot pass, if it cannot.
    ///
    /// Harm that did not occur shows nothing by itself. The run needs a fault, and a check that the
    /// experiment asks for: `verify`, a recheck or a rule of an outside service.
    func missingLimitReason(among checks: [RunReport.Check]) -> String? {
        guard self.plan.expectations.isEmpty else { return nil }
        let requested = checks.filter { $0.kind != .harm }
        guard !requested.isEmpty else { return "no expectations were set; the metrics are below" }
        // A check without a result has a reason of its own.
        guard requested.allSatisfy({ $0.result == .passed }) else { return nil }
        if self.measures.outages.allSatisfy(\.isControl) {
            return "the run had no fault and no limit; add steps or expect, "
                + "or use --scenarios standard"
        }
        guard self.plan.verify == nil,
            let outage = self.measures.unmitigatedOutage(MetricSelector(.rto))
        else { return nil }
        return "service returned only when \"\(outage.text)\" was healed, and the run had no "
            + "limit; add one, such as expect: [rto < 10s]"
    }

    /// Explains why no customer met a fault, and which scenario would test it.
    private func suggestExercise(of fault: RecordedFault, in report: RunReport) -> String {
        let only = report.servingRegions.flatMap { $0.count == 1 ? $0.first : nil }
        let sharing = { (scenario: String) in
            guard let only, self.plan.router != nil, self.plan.scenario?.name != scenario else {
                return "to exercise it, let customers use one item from two regions"
            }
            return "only \(only) served customers, so move them during such a fault with "
                + "--scenario \(scenario)"
        }
        switch fault.kind {
        case .partition, .denyReplication: return sharing("failover-in-partition")
        case .slow, .pauseReplication: return sharing("failover-with-lag")
        case .clock: return sharing("failover-with-skew")
        case .pauseIndex: return "to exercise it, call a route that queries an index"
        case .pauseStream: return "to exercise it, call a route that writes to the table"
        case .request:
            return "to exercise it, call a route that sends the requests that it selects"
        case .regionDown, .kill, .restart, .freeze, .disk, .endpoint, .emptyDNS, .evacuation,
            .surge, .control, .other:
            let regions = NameListFormatter.format(fault.regions, max: 3)
            return fault.regions.contains(where: (report.servingRegions ?? []).contains)
                ? "to exercise it, send calls that need what it stops, for as long as it lasts"
                : "to exercise it, let \(regions) serve customers"
        }
    }
}
