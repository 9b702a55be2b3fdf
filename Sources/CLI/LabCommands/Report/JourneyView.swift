import CommandKit
import ExperimentMetrics
import RunReports

/// Renders the counts of a run's journeys, and one customer's calls if the run failed.
enum JourneyView {
    static func render(_ report: RunReport, isVerbose: Bool) -> String {
        guard let journeys = report.journeys, journeys.started > 0 else { return "" }
        var counts = ["\(journeys.started) started", "\(journeys.failed) failed"]
        if journeys.lostToRivals > 0 { counts.append("\(journeys.lostToRivals) lost to a rival") }
        if let recheck = journeys.recheck {
            counts.append("\(recheck.confirmed) confirmed")
            counts.append(DisplayFormat.pluralize(recheck.staleReads, "stale read"))
        }
        var lines = ["journeys: " + counts.joined(separator: ", ")]
        if let trace = report.failedJourney ?? (isVerbose ? journeys.failedExample : nil) {
            lines += trace.lines
        }
        return lines.map(ReportView.line).joined()
    }
}

extension RunReport {
    /// The journey that shows why the run failed.
    fileprivate var failedJourney: Journeys.Trace? {
        let failed = self.expectations.filter { $0.result == .failed }
        if failed.contains(where: { $0.metric == .missing }) {
            return self.journeys?.recheck?.example
        }
        return failed.contains { $0.scope?.isFromCalls == true }
            ? self.journeys?.failedExample : nil
    }
}

extension RunReport.Journeys.Trace {
    fileprivate var lines: [String] {
        ["journey \(self.number), of a customer in \(self.location):"]
            + self.calls.map {
                let time = $0.at.map { ReportView.tenths($0) + " s" } ?? "recheck"
                return String(repeating: " ", count: max(2, 9 - time.count)) + "\(time)  \($0.text)"
            }
    }
}
