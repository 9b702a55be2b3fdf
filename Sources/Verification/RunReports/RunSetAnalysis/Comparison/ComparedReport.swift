/// One side of a comparison: the report of a run or of a set, as named rows.
public struct ComparedReport: Sendable {
    let title: String
    let rows: [RunSetRow]
    /// Whether the report has one experiment in one setting, possibly repeated.
    private(set) var isSingleRun = false
    /// Whether the metrics are the worst of several runs.
    private(set) var isRepeated = false
    private(set) var isSimulated = false
    private(set) var inconclusiveReason: String?

    public init(_ stored: StoredReport) throws(ReportError) {
        switch stored {
        case .run(let report):
            guard report.trials == nil else {
                throw ReportError(
                    message: "a run of --all-orders has no metrics to compare",
                    hint: "Use a run without --all-orders, or see this one alone: atoll report RUN"
                )
            }
            self.title = report.title + (report.scenario.map { " (\($0.name))" } ?? "")
            self.isSingleRun = report.kinds == nil
            self.isRepeated = report.runs != nil
            self.isSimulated = report.host == .simulation
            self.rows = report.parts.map {
                var run = RunSummary(report: $0, directory: "")
                // Only a set has other rows that can make up for an unmet fault.
                run.isUnexercised = false
                return RunSetRow(
                    key: "run",
                    values: report.kinds == nil ? [:] : ["consistency": $0.modeName],
                    runs: [run]
                )
            }
        case .set(let report):
            guard !report.kind.isSearch else {
                throw ReportError(
                    message: "a \(report.kind.rawValue) search has no fixed rows to compare",
                    hint: report.kind == .random
                        ? "Compare runs of the experiment that it saved."
                        : "Compare two of its runs, or sets of --vary production=A,B."
                )
            }
            self.title = report.title
            self.inconclusiveReason = report.inconclusiveReason
            self.rows = report.rows
        }
        var names: Set<String> = []
        if let row = self.rows.first(where: { !names.insert($0.name).inserted }) {
            throw ReportError(message: "two rows are named \(row.name)", hint: "Keep one of them.")
        }
        if self.rows.isEmpty { throw ReportError(message: "the report has no rows") }
    }
}
