import Checkers
import CommandKit
import History
import JSON

/// Renders the checkers' results as text or JSON.
struct CheckReportView {
    let report: CheckReport
    let files: HistoryFiles<Evidence>

    // MARK: For people

    func text(_ style: TextStyle) -> String {
        var text = self.heading(style)
        guard !self.report.results.isEmpty else {
            return text + VerdictLabel.inconclusive.text(style)
                + ": the history contains nothing to check\n"
        }
        var table = ReportTable(headings: [
            "check", "verdict", "checked", "", "violations", "details",
        ])
        for result in self.report.results { table.addRow(self.row(result)) }
        text += table.rendered(style)
        for result in self.report.results { text += self.details(result, style) }
        return text + self.conclusion(style)
    }

    private func heading(_ style: TextStyle) -> String {
        let header = self.files.header
        let seed = header.seed.map { ", seed \($0)" } ?? ""
        let topology = header.topology.map { ", \($0)" } ?? ""
        let evidence = self.files.sink
        let pages =
            evidence.pageCount > 0 ? " and " + DisplayFormat.count(evidence.pageCount, "page") : ""
        let source = header.host == .gateway ? "cluster" : "simulation"
        return style.bold("history") + " of a \(source)\(topology)\(seed): "
            + DisplayFormat.count(evidence.operations.count, "operation") + pages + " on "
            + DisplayFormat.count(self.files.names.keyCount, "key") + ", "
            + DisplayFormat.count(evidence.applied.count, "replica event") + ", "
            + DisplayFormat.count(evidence.finals.count, "final state") + "\n"
    }

    private func row(_ result: CheckResult) -> [TableCell] {
        [
            .plain(Self.name(result.check)), Self.label(result.verdict).cell,
            .number("\(result.judged)"), .dim(result.check.subject),
            .number(result.violations == 0 ? "" : "\(result.violations)"),
            .plain(Self.metricsText(result)),
        ]
    }

    /// The printed name of a check.
    ///
    /// JSON uses the raw value.
    private static func name(_ check: Check) -> String {
        check == .oneTimestamp ? "same-timestamp" : check.rawValue
    }

    private static func label(_ verdict: Verdict) -> VerdictLabel {
        VerdictLabel(json: self.jsonVerdict(verdict))
    }

    /// Printed names of the metrics whose JSON keys do not explain themselves.
    private static let metricLabels = [
        "by chains": "checked by version chain", "by search": "checked by search",
        "not judged, written elsewhere": "skipped (written in another region)",
        "true conflicts": "concurrent conflicts", "of unknown origin": "versions of unknown origin",
        "acknowledged without a stamp": "acknowledged without a timestamp",
        "where nothing is promised": "anomalies that DynamoDB allows",
        "undecided": "inconclusive",
    ]

    /// Formats the nonzero metrics, summarizing staleness as distributions.
    private static func metricsText(_ result: CheckResult) -> String {
        if result.check == .staleness { return self.staleness(result) }
        return result.metrics.filter { $0.value > 0 }
            .map { "\(Self.metricLabels[$0.name] ?? $0.name) \(self.text($0))" }.joined(
                separator: ", "
            )
    }

    private static func staleness(_ result: CheckResult) -> String {
        let parts = ["strong", "eventual"].compactMap { name -> String? in
            guard let reads = result.metric("\(name) reads"),
                let stale = result.metric("\(name) stale")
            else { return nil }
            guard stale > 0 else { return "\(name): none of \(reads) stale" }
            let spans = ["p50", "p90", "p99", "max"].compactMap { share in
                result.metric("\(name) \(share)").map { "\(share) \(DisplayFormat.duration($0))" }
            }
            let versions = ["p50", "p90", "p99", "max"].compactMap { share in
                result.metric("\(name) versions \(share)").map { "\(share) \($0)" }
            }
            return "\(name): \(stale) of \(reads) stale, \(spans.joined(separator: " ")), "
                + "versions behind \(versions.joined(separator: " "))"
        }
        return parts.joined(separator: "; ")
    }

    private static func text(_ metric: CheckMetric) -> String {
        switch metric.unit {
        case .count: "\(metric.value)"
        case .nanoseconds: DisplayFormat.duration(metric.value)
        }
    }

    private func details(_ result: CheckResult, _ style: TextStyle) -> String {
        var text = ""
        switch result.verdict {
        case .valid: break
        case .invalid(let counterexample):
            text += "\n" + style.red(Self.name(result.check)) + ": \(result.check.requirement)\n"
            text += "  \(counterexample.summary)\n"
            for line in counterexample.lines { text += "    \(line)\n" }
        case .unknown(let why):
            // Report checks with the same reason together.
            let alike = self.report.results.filter { $0.verdict == result.verdict }
            if alike.first?.check == result.check {
                let names = alike.map { Self.name($0.check) }.joined(separator: ", ")
                let word = VerdictLabel.inconclusive.rawValue
                text += "\n" + style.yellow(names) + ": \(word), \(why)\n"
            }
        }
        guard !result.notices.isEmpty else { return text }
        text += "\n\(Self.name(result.check)):\n"
        for line in result.notices { text += "  \(line)\n" }
        if result.isTruncated { text += "  …\n" }
        return text
    }

    private func conclusion(_ style: TextStyle) -> String {
        let conclusion = self.report.conclusion
            .replacing(Check.oneTimestamp.rawValue, with: Self.name(.oneTimestamp))
        return "\n\(Self.label(self.report.verdict).text(style)): \(conclusion)\n"
            + self.report.conflictSummary + "\n"
    }

    // MARK: For programs

    var json: JSONValue {
        [
            "verdict": .string(Self.jsonVerdict(self.report.verdict)),
            "operations": .integer(self.files.sink.operations.count),
            "keys": .integer(self.files.names.keyCount),
            "decisions": .integer(self.files.sink.applied.count),
            "finals": .integer(self.files.sink.finals.count),
            "checks": .array(self.report.results.map { self.json($0) }),
            "withoutFinals": .array(self.report.skipped.map { .string($0.rawValue) }),
        ]
    }

    private static func jsonVerdict(_ verdict: Verdict) -> String {
        switch verdict {
        case .valid: "good"
        case .invalid: "wrong"
        case .unknown: "unknown"
        }
    }

    private func json(_ result: CheckResult) -> JSONValue {
        var members: [JSONValue.Member] = [
            .init("check", .string(result.check.rawValue)),
            .init("verdict", .string(Self.jsonVerdict(result.verdict))),
            .init("judged", .integer(result.judged)),
            .init("subject", .string(result.check.subject)),
            .init("wrong", .integer(result.violations)),
            .init("figures", self.metricsJSON(result.metrics)),
        ]
        switch result.verdict {
        case .valid: break
        case .invalid(let counterexample):
            let lines = counterexample.lines.map { JSONValue.string($0) }
            members.append(.init("summary", .string(counterexample.summary)))
            members.append(.init("counterexample", .array(lines)))
        case .unknown(let why): members.append(.init("reason", .string(why)))
        }
        if !result.notices.isEmpty {
            members.append(.init("listed", .array(result.notices.map { .string($0) })))
        }
        return .object(members)
    }

    /// Returns the metrics as JSON, with durations in nanoseconds.
    private func metricsJSON(_ metrics: [CheckMetric]) -> JSONValue {
        .object(
            metrics.map { metric in
                let unit = metric.unit == .nanoseconds ? " ns" : ""
                return .init(metric.name + unit, .integer(metric.value))
            }
        )
    }
}
