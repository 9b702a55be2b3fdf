import CommandKit
import Experiments
import JSON
import LabKit
import RunReports
import Topology

/// `atoll report`: shows or compares saved reports, or measures manual faults on a running cluster.
struct ReportCommand {
    let command: ParsedCommand
    let console: Console
    let version: String

    func run() throws(UsageError) -> Int32 {
        try self.rejectInapplicableOptions()
        do throws(ClusterError) {
            if self.command.positionals.count == 2 { return try self.compare() }
            guard self.command.hasOption("--since") else {
                return try self.show(SavedReport(named: self.command.positional(at: 0)))
            }
            return try self.show(SavedReport(in: self.measureRunningCluster()))
        } catch {
            self.console.printError(error.message, hint: error.hint)
            return ExitCode.inconclusive
        }
    }

    /// Rejects options that would be ignored, so that the verdict does not appear to reflect them.
    private func rejectInapplicableOptions() throws(UsageError) {
        if self.command.hasOption("--since") {
            guard let word = self.command.positional(at: 0) else { return }
            throw UsageError(
                "--since measures a running cluster and cannot be used with the run \(word)",
                hint: "Omit one of them. To select a cluster, use --cluster NAME."
            )
        }
        guard let option = ["--expect", "--cluster"].first(where: self.command.hasOption) else {
            return
        }
        throw UsageError(
            "\(option) needs --since: a finished run cannot be measured again",
            hint: "For a running cluster: atoll report --since 10m. For a new run: atoll run "
                + "\(option) …"
        )
    }

    // MARK: Saved runs

    /// Prints a report, and returns the exit code of its own verdict, whatever a baseline showed.
    private func show(_ saved: SavedReport) throws(ClusterError) -> Int32 {
        let report = try saved.read()
        var json = saved.json
        switch report {
        case .set(let set): json = set.json
        case .run(let run):
            if let directory = saved.directory {
                try ReportFiles.writeViews(of: run, to: directory)
            }
        }
        if self.command.hasOption("--json") {
            self.console.print(json)
        } else {
            let printer = ReportPrinter(command: self.command, console: self.console)
            self.console.print(
                printer.render(report) + (saved.page.map { "  report  \($0)\n" } ?? "")
            )
            if let baseline = report.baseline {
                self.console.print("\n" + printer.render(baseline))
            }
        }
        return report.verdict.exitCode
    }

    private func compare() throws(ClusterError) -> Int32 {
        let names = self.command.positionals
        let before = try SavedReport(named: names[0]).comparable()
        let after = try SavedReport(named: names[1]).comparable()
        let comparison: ReportComparison
        do { comparison = try ReportComparison(before: before, after: after) } catch {
            throw ClusterError(error.message, hint: error.hint)
        }
        let result = comparison.result(source: names[0])
        if self.command.hasOption("--json") {
            self.console.print(JSONValue(encoding: result))
        } else {
            let view = ComparisonView(style: self.console.style)
            self.console.print("\(names[0]) → \(names[1])\n\n\(view.table(of: comparison))\n")
            self.console.print(view.render(result, reason: result.reason))
        }
        return result.verdict.exitCode
    }

    // MARK: Manual faults

    private func measureRunningCluster() throws(ClusterError) -> RunDirectory {
        let text = self.command.optionValue("--since") ?? ""
        let now = LocalTimeFormat.now
        let span = try? UnitValueParser.parseDuration(text)
        guard
            let start = span.map({ now - min(now, $0) }) ?? RestoreTimeFormat.parse(text, now: now),
            start <= now
        else {
            throw ClusterError(
                "--since \(text) is not a duration or a time in the past",
                hint: "For example: --since 10m, or --since 14:05"
            )
        }
        let measurement = ManualFaultMeasurement(
            expectations: self.command.optionValues("--expect"),
            version: self.version
        )
        return try measurement.measure(
            cluster: self.command.optionValue("--cluster"),
            since: start,
            periodText: span == nil ? "since \(text)" : "the last \(text)"
        )
    }
}
