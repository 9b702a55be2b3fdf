import CommandKit
import ExperimentMetrics
import History
import RunReports

/// The part of a report that tells whether a customer met each fault.
extension RunRecord {
    func addExercise(to report: inout RunReport) {
        let outages = self.measures.outages.filter { !$0.isControl }
        guard !outages.isEmpty else { return }
        precondition(outages.count == report.faults.count, "the report lists every fault")
        let exercise = FaultExercise(self.measures)
        for (index, outage) in outages.prefix(Self.listedMax).enumerated() {
            report.faults[index].wasMet = exercise.wasMet(outage)
        }
        // Generated load tests the database, whose metrics do not depend on a customer's reads.
        guard report.verdict == .passed, !self.plan.hasLoad else { return }
        let unmet = zip(outages, report.faults).filter { $1.wasMet == false }.map(\.0)
        for outage in unmet.prefix(3) {
            let advice = self.suggestExercise(of: outage.fault, in: report)
            let text = "No customer met \"\(outage.text)\". \(advice)"
            report.assumptions.append(ReportNotice(.unmetFault, text))
        }
    }

    /// Explains why no customer met a fault, and which scenario would test it.
    private func suggestExercise(of fault: RecordedFault, in report: RunReport) -> String {
        let only = report.servingRegions.flatMap { $0.count == 1 ? $0.first : nil }
        let sharing = { (scenario: String) in
            guard let only, self.plan.router != nil, self.plan.scenario?.name != scenario else {
                return "To exercise it, let customers use one item from two regions."
            }
            return "Only \(only) served customers; to move them during such a fault, use "
                + "--scenario \(scenario)."
        }
        switch fault.kind {
        case .partition, .denyReplication: return sharing("failover-in-partition")
        case .slow, .pauseReplication: return sharing("failover-with-lag")
        case .clock: return sharing("failover-with-skew")
        case .pauseIndex: return "To exercise it, call a route that queries an index."
        case .pauseStream: return "To exercise it, call a route that writes to the table."
        case .request:
            return "To exercise it, call a route that sends the requests that it selects."
        case .regionDown, .kill, .restart, .freeze, .disk, .endpoint, .emptyDNS, .evacuation,
            .control, .other:
            let regions = NameListFormatter.format(fault.regions, max: 3)
            return fault.regions.contains(where: (report.servingRegions ?? []).contains)
                ? "To exercise it, send calls that need what it stops, for as long as it lasts."
                : "To exercise it, let \(regions) serve customers."
        }
    }
}
