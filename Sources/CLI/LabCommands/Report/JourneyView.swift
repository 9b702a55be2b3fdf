import CommandKit
import ExperimentMetrics
import RunReports

/// Renders the counts of a run's journeys, and one customer's calls if the run failed.
enum JourneyView {
    private static let requestsMax = 6

    static func render(_ report: RunReport, isVerbose: Bool) -> String {
        guard let journeys = report.journeys, journeys.started > 0 else { return "" }
        var counts = ["\(journeys.started) started", "\(journeys.failed) failed"]
        if let count = journeys.wrong, count > 0 { counts.append("\(count) got a wrong answer") }
        if journeys.lostToRivals > 0 { counts.append("\(journeys.lostToRivals) lost to a rival") }
        if let recheck = journeys.recheck {
            counts.append("\(recheck.confirmed) confirmed")
            counts.append(DisplayFormat.pluralize(recheck.staleReads, "stale read"))
        }
        var traces = report.failedJourneys
        if traces.isEmpty, isVerbose { traces = journeys.examples.prefix(1).map { $0 } }
        let roles = traces.count == 2 ? [", the first winner", ", the second winner"] : [""]
        let lines =
            ["journeys: " + counts.joined(separator: ", ")] + zip(traces, roles).flatMap(self.lines)
        return lines.map(ReportView.line).joined()
    }

    private static func lines(of trace: RunReport.Journeys.Trace, role: String) -> [String] {
        var lines = ["journey \(trace.number), of a customer in \(trace.location)\(role):"]
        for call in trace.calls {
            let time = call.at.map { ReportView.tenths($0) + " s" } ?? "recheck"
            let padding = String(repeating: " ", count: max(2, 9 - time.count))
            lines.append("\(padding)\(time)  \(call.text)")
            let requests = call.requests ?? []
            var details = requests.prefix(self.requestsMax).map(\.text)
            if requests.count > self.requestsMax {
                details.append("and \(requests.count - self.requestsMax) more requests")
            }
            lines += details.map { String(repeating: " ", count: 13) + $0 }
        }
        return lines
    }
}

extension RunReport {
    /// The journeys that show why the run failed: one, or both winners of a contest.
    fileprivate var failedJourneys: [Journeys.Trace] {
        guard let journeys = self.journeys else { return [] }
        let examples = self.failuresByWeight.map { check -> [Journeys.Trace?] in
            switch check.metric {
            case .missing: [journeys.recheck?.example]
            case .wrongAnswers: [journeys.rivalExample, journeys.wrongExample]
            case .staleReads: [journeys.staleExample]
            default: check.scope?.isFromCalls == true ? [journeys.failedExample] : []
            }
        }
        return examples.map { $0.compactMap { $0 } }.first { !$0.isEmpty } ?? []
    }
}
