import Checkers
public import CommandKit
import History
import LabKit
import OperatingSystem
import Topology
import UserText

/// `atoll history check`: reads a history, runs the checkers and prints their results.
public enum HistoryCheckCommand {
    public static let all = CommandSpec.parse(
        """
        history check: check a recording for consistency violations and lost writes
        RECORDING: a folder written by "atoll up --record", or a file
        [MORE…]: more files of the same history
        --linearizable: check that each key is linearizable within its region
        --across-regions: check that each key is linearizable across regions, as with MRSC
        --lww: check last-writer-wins convergence and list the writes that lost a conflict
        --sessions: check session guarantees, such as read-your-writes and monotonic reads
        --staleness DURATION: fail if any read is more stale than this
        --json: print JSON
        --transactions: check that each region's transactions are strictly serializable
        --pages: check that queries and scans return every item once, in order
        --strict: apply session guarantees to eventually consistent reads too
        $ atoll history check monday # run every applicable check
        $ atoll history check monday --staleness 1s # also limit staleness to 1 s
        $ atoll history check monday --lww --json # selected checks, as JSON
        $ atoll history check monday --across-regions # check for MRSC behavior
        $ atoll history check monday/clients.jsonl # client events only
        """
    )

    public static func run(
        _ command: ParsedCommand,
        _ console: Console
    ) throws(UsageError) -> Int32 {
        let plan = try self.parseCheckPlan(command)
        var reading = HistoryFileLoader<CheckerInput>()
        do throws(ClusterError) {
            for path in try self.historyFiles(of: command.positionals) {
                try reading.loadFile(path)
            }
        } catch {
            console.printError(error.message, hint: error.hint)
            return ExitCode.inconclusive
        }
        let report = HistoryChecker.runChecks(on: reading.sink, names: reading.names, plan: plan)
        let view = CheckReportView(report: report, files: reading)
        if command.hasOption("--json") {
            console.print(view.json)
        } else {
            console.print(view.render(style: console.style))
        }
        switch report.verdict {
        case .valid: return report.results.isEmpty ? ExitCode.inconclusive : ExitCode.success
        case .invalid: return ExitCode.failed
        case .unknown: return ExitCode.inconclusive
        }
    }

    /// Every file of the one history that is to be judged.
    private static func historyFiles(of paths: [String]) throws(ClusterError) -> [String] {
        let folders = paths.filter(Files.isDirectory)
        guard folders.count < 2 else {
            throw ClusterError(
                "\(folders[0]) and \(folders[1]) are two recordings",
                hint:
                    "Check them separately: "
                    + "atoll history check \(TextEscaper.quoteForShell(folders[0]))"
            )
        }
        guard let folder = folders.first else { return paths }
        let found = HistoryRecordingFiles(folder).parts
        guard !found.isEmpty else {
            throw ClusterError(
                "\(folder) contains no recording",
                hint: "Create one with \"atoll up --record FOLDER\"."
            )
        }
        return paths.flatMap { $0 == folder ? found : [$0] }
    }

    /// Returns the requested checks, or all applicable ones if none is requested.
    private static func parseCheckPlan(_ command: ParsedCommand) throws(UsageError)
        -> ConsistencyCheckOptions
    {
        var groups: [ConsistencyCheck.Category] = []
        if command.hasOption("--linearizable") { groups.append(.linearizable) }
        if command.hasOption("--transactions") { groups.append(.transactions) }
        if command.hasOption("--lww") { groups.append(.lww) }
        if command.hasOption("--sessions") || command.hasOption("--strict") {
            groups.append(.sessions)
        }
        if command.hasOption("--pages") { groups.append(.pages) }
        let limit = command.optionValue("--staleness").flatMap {
            try? UnitValueParser.parseDuration($0)
        }
        if let text = command.optionValue("--staleness"), limit == nil {
            throw UsageError(
                "--staleness \(text) is not a duration",
                hint: "Write \(UnitValueParser.Kind.duration.allowed)."
            )
        }
        let isAcross = command.hasOption("--across-regions")
        // A limit alone adds an assertion to all checks; beside others it is one of them.
        if limit != nil, !groups.isEmpty || isAcross { groups.append(.staleness) }
        var plan =
            groups.isEmpty && !isAcross
            ? ConsistencyCheckOptions() : ConsistencyCheckOptions(groups: groups)
        if isAcross { plan.checks? += [.acrossRegions, .sameOrder] }
        plan.treatsAllAsStrong = isAcross
        plan.stalenessMax = limit
        plan.isStrict = command.hasOption("--strict")
        return plan
    }
}
