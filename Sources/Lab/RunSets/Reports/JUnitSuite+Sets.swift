public import LabKit
public import RunReports

extension JUnitSuite {
    /// Lists the rows of a set, or their comparisons with a baseline.
    public init(_ report: RunSetReport) {
        self.init(name: report.title)
        self.warnings = report.warnings + report.notes
        self.assumptions = report.assumptions
        if let baseline = report.baseline {
            self.addCases(of: baseline)
        } else {
            self.cases = report.rows.map {
                let findings = $0.runs.flatMap { $0.findings ?? [] }.filter { $0.class == .lasting }
                return TestCase(
                    $0.name,
                    outcome: .init($0.verdict),
                    lines: [$0.explanation ?? "", $0.command]
                        + findings.flatMap { [$0.headline] + $0.lines }
                )
            }
            if report.verdict == .inconclusive {
                self.ensureError(named: "the set is conclusive", lines: [report.reason])
            }
        }
        let rows = Dictionary(grouping: report.rows, by: \.name)
        for (index, test) in self.cases.enumerated() {
            guard let row = rows[test.name]?.first, !row.runs.isEmpty, !row.hasTrials else {
                continue
            }
            var metrics = [RunMetric.rto, .rpo, .lost].map { "\($0.title) \(row.text(of: $0))" }
            metrics.append("failed calls \(row.failedCallsText)")
            if let audit = row.audit { metrics.append("audit \(audit.label)") }
            self.cases[index].output = [metrics.joined(separator: ", ")] + row.runs.map(\.directory)
        }
    }
}
