public import CommandKit
import Experiments
import Redaction
public import RunReports
import UserText

/// Runs the rows of a set, and keeps its report files current.
public final class RunSetRunner {
    /// The table so far, in which the remaining rows have not run.
    public private(set) var report: RunSetReport

    private let plan: RunSetPlan
    private let session: RunSetSession
    /// The requests of each row.
    private let requests: [[RunRequest]]

    /// `scope` is that of `atoll test`.
    public init(_ plan: RunSetPlan, session: RunSetSession, scope: SignOff.Scope? = nil) {
        (self.plan, self.session) = (plan, session)
        let options = session.options
        self.requests = plan.rows.map { row in
            guard row.inapplicableReason == nil else { return [] }
            return (1...options.repeatCount).map {
                var request = RunRequest(
                    key: options.repeatCount == 1 ? row.key : "\(row.key).\($0)",
                    arguments: row.arguments,
                    timeout: options.timeout + row.duration
                )
                request.shownArguments = row.shownArguments
                request.isBackground = row.isBackground
                return request
            }
        }
        self.report = RunSetReport(
            title: options.redactor.redact(plan.base.title),
            kind: plan.tested != nil
                ? .test : plan.rows.contains { $0.scenario != nil } ? .scenarios : .vary,
            variedNames: plan.varied.map(\.name),
            command: options.command,
            rows: plan.rows.map { row in
                RunSetRow(
                    key: row.key,
                    scenario: row.scenario?.name,
                    title: row.scenario?.title ?? "",
                    values: Dictionary(row.values.map { ($0, $1) }) { $1 },
                    command: options.commandLine(adding: row.shownArguments),
                    plannedRuns: options.repeatCount,
                    notApplicableReason: row.inapplicableReason
                )
            }
        )
        self.report.scope = scope
        let faulty = plan.rows.filter { $0.scenario?.name != RunSetPlan.noFault }
        if !faulty.isEmpty, faulty.allSatisfy({ $0.inapplicableReason != nil }) {
            self.report.inconclusiveReason = "no scenario with a fault applies to this experiment"
        }
    }

    /// Runs every row, and calls `onRow` as each one is complete or has a new finding.
    public func run(
        on executor: any RunExecutor,
        onRow: @escaping (RunSetReport, RunSetRow) -> Void
    ) throws(ClusterError) -> RunSetReport {
        let (options, progress) = (self.session.options, self.session.progress)
        let rows =
            executor.jobs > 1 ? self.plan.parallelOrder.map { self.requests[$0] } : self.requests
        // Repetitions alternate between rows, so that a busy minute does not favor one value.
        let order = (0..<options.repeatCount).flatMap { round in
            rows.filter { !$0.isEmpty }.map { $0[round] }
        }
        progress.total = order.count
        progress.log(
            DisplayFormat.pluralize(order.count, "run")
                + (executor.jobs > 1 ? ", up to \(min(order.count, executor.jobs)) at a time" : "")
        )
        self.warnOfUnusedExpectations()
        try RunSetFiles.write(self.report, to: options.directory)
        var remaining = self.requests.map(\.count)
        self.session.pool.onEarlyReport = { result in
            guard let index = self.record(result) else { return }
            self.report.rows[index].notRunReason = "the search had not ended"
            try? RunSetFiles.write(self.report, to: options.directory)
            onRow(self.report, self.report.rows[index])
        }
        defer { self.session.pool.onEarlyReport = { _ in } }
        let results = try executor.run(order) { result in
            guard let index = self.record(result) else { return }
            // The caller writes the final report, and reports a failure to do so.
            try? RunSetFiles.write(self.report, to: options.directory)
            remaining[index] -= 1
            guard remaining[index] == 0 else { return }
            onRow(self.report, self.report.rows[index])
            self.checkRunWithoutFaults(self.report.rows[index])
        }
        for result in results where result.report == nil {
            guard let index = self.rowIndex(of: result),
                self.report.rows[index].notRunReason == nil
            else { continue }
            self.report.rows[index].notRunReason = result.problem
        }
        try self.checkForInterference(among: results, on: executor)
        return self.report
    }

    private func rowIndex(of result: RunResult) -> Int? {
        self.requests.firstIndex { $0.contains { $0.key == result.key } }
    }

    /// Adds a result to its row, and returns the row's index.
    private func record(_ result: RunResult) -> Int? {
        guard let index = self.rowIndex(of: result) else { return nil }
        if let report = result.report {
            // Only a run knows the values in its scenario's title.
            if let title = report.scenario?.title { self.report.rows[index].title = title }
            // A later report of the trials has all findings of an early one.
            if self.report.rows[index].hasTrials {
                (self.report.rows[index].runs, self.report.rows[index].notRunReason) = ([], nil)
            }
            let summary = RunSummary(report: report, directory: result.directory)
            self.report.rows[index].runs.append(summary)
        } else {
            self.report.rows[index].notRunReason = result.problem
        }
        self.report.notes += result.notes
        return index
    }

    private func warnOfUnusedExpectations() {
        let selected = self.report.rows.compactMap(\.scenario)
        for name in self.plan.base.customScenarioNames
        where !selected.isEmpty && !selected.contains(name) {
            self.warn(
                "The expectations for \(TextEscaper.escapeForTerminal(name)) were not checked: "
                    + "no standard or selected scenario has that name."
            )
        }
    }

    /// Ends a test whose application does not start, and warns of any other failure.
    private func checkRunWithoutFaults(_ row: RunSetRow) {
        guard row.scenario == RunSetPlan.noFault, row.verdict != .passed else { return }
        if self.plan.tested != nil, let problem = row.notRunReason,
            self.report.rows.allSatisfy(\.runs.isEmpty)
        {
            return self.session.pool.stop(because: problem)
        }
        self.warn(
            "The run without faults did not pass"
                + (row.setting.isEmpty ? "" : " with \(row.setting)")
                + ". Fix that first: other rows may fail for the same reason."
        )
    }

    /// Repeats a suspicious run alone, which shows whether its neighbors were the cause.
    ///
    /// A run is suspicious if it fails without a fault, or if no run passes. Its row keeps its
    /// verdict.
    private func checkForInterference(among results: [RunResult], on executor: any RunExecutor)
        throws(ClusterError)
    {
        guard self.plan.base.runsPrograms, !executor.isInterrupted else { return }
        let hasPass = results.contains { $0.report?.verdict == .passed }
        let suspects = results.filter {
            $0.hadNeighbors && $0.report?.verdict == .failed && $0.report?.trials == nil
        }
        let index = suspects.compactMap(self.rowIndex).first {
            !hasPass || self.report.rows[$0].scenario == RunSetPlan.noFault
        }
        guard let index else { return }
        let row = self.report.rows[index]
        var control = self.requests[index][0]
        control.key = row.key + ".alone"
        self.session.progress.total? += 1
        self.session.progress.log("running \(row.name) alone, to rule out the other runs")
        guard try executor.run([control], onResult: { _ in }).first?.report?.verdict == .passed
        else { return }
        self.report.inconclusiveReason = "the runs may have disturbed each other"
        self.warn(
            "\(row.name) failed beside other runs but passes alone, so the faults may not be the "
                + "cause of any failure here. If the runs share a file, put it in $ATOLL_RUN_DIR; "
                + "otherwise use --jobs 1."
        )
    }

    private func warn(_ text: String) {
        self.report.notes.insert(text, at: 0)
        self.session.progress.log("✗ " + text)
    }
}
