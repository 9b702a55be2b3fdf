import Checkers
public import CommandKit
import Glibc
import HTTP
import History
import Topology

/// `atoll history check`: reads a history, runs the checkers over it, tells what they found.
public enum CheckCommand {
    public static let all = CommandSpec.all(
        in: """
            history check: judge a history: linearizable, last writer wins, sessions, staleness
            ~ check
            RECORDING: a folder that "atoll up --record" or "atoll sim --record" wrote, or a file
            [MORE…]: other files that are parts of the same history
            --linearizable: each key of a region is one register
            --across-regions: each key is one register over all regions, as in a strong table
            --transactions: those of a region fit one order, or the circle is shown
            --lww: replicas converge to the greatest stamp, and nothing is lost
            --sessions: clients read their own writes, and never backwards
            --pages: queries and scans show each item once, in order, without a gap
            --strict: sessions hold for eventually consistent reads, too
            --staleness DURATION: no read is further behind than this
            --json: print JSON for programs
            $ atoll history check monday # all that the recording allows
            $ atoll history check monday --staleness 1s # also: no read is more than 1 s behind
            $ atoll history check monday --lww --json # some checks, for a program
            $ atoll history check monday --across-regions # did it behave like a strong table?
            $ atoll history check monday/clients.jsonl # without what the replicas say
            """
    )

    public static func run(
        _ command: ParsedCommand,
        _ console: Console
    ) throws(UsageError) -> Int32 {
        let plan = try self.plan(command)
        var reading = HistoryFiles<Evidence>()
        do throws(ClusterError) {
            for path in try self.parts(of: command.positionals) { try reading.read(path) }
        } catch {
            console.error(error.message, hint: error.hint)
            return ExitCode.undecided
        }
        let report = Judge.judge(reading.sink, reading.names, plan)
        let view = CheckView(report: report, files: reading)
        if command.has("--json") {
            console.print(view.json)
        } else {
            console.print(view.text(console.style))
        }
        switch report.verdict {
        case .valid: return report.results.isEmpty ? ExitCode.undecided : ExitCode.done
        case .invalid: return ExitCode.failed
        case .unknown: return ExitCode.undecided
        }
    }

    /// Every file of the one history that is to be judged.
    private static func parts(of paths: [String]) throws(ClusterError) -> [String] {
        let folders = paths.filter(Files.isDirectory)
        guard folders.count < 2 else {
            throw ClusterError(
                "\(folders[0]) and \(folders[1]) are two recordings",
                hint: "Judge each by itself: atoll history check \(StartCommand.quoted(folders[0]))"
            )
        }
        guard let folder = folders.first else { return paths }
        let found = Recording(folder).parts
        guard !found.isEmpty else {
            throw ClusterError(
                "\(folder) holds no recording",
                hint: "\"atoll up --record FOLDER\" makes one."
            )
        }
        return paths.flatMap { $0 == folder ? found : [$0] }
    }

    /// The checks that were asked for; without any, all that the contents allow.
    private static func plan(_ command: ParsedCommand) throws(UsageError) -> CheckPlan {
        var groups: [Check.Group] = []
        if command.has("--linearizable") { groups.append(.linearizable) }
        if command.has("--transactions") { groups.append(.transactions) }
        if command.has("--lww") { groups.append(.lww) }
        if command.has("--sessions") || command.has("--strict") { groups.append(.sessions) }
        if command.has("--pages") { groups.append(.pages) }
        let limit = command.value("--staleness").flatMap { try? Quantity.duration($0) }
        if let text = command.value("--staleness"), limit == nil {
            throw UsageError(
                "--staleness \(text) is not a duration",
                hint: "Write \(Quantity.Form.duration.allowed)."
            )
        }
        let isAcross = command.has("--across-regions")
        // A limit alone adds an assertion to all checks; beside others it is one of them.
        if limit != nil, !groups.isEmpty || isAcross { groups.append(.staleness) }
        var plan = groups.isEmpty && !isAcross ? CheckPlan() : CheckPlan(groups: groups)
        if isAcross { plan.checks? += [.acrossRegions, .sameOrder] }
        plan.takesAllForStrong = isAcross
        plan.stalenessMax = limit
        plan.isStrict = command.has("--strict")
        return plan
    }
}
