import CommandKit
import Experiments
import RunReports
import RunSets

/// Runs an experiment many times, for `atoll test`, `--scenarios`, `--vary` and `--headroom`.
struct RunSetCommand {
    private let arguments: RunSetArguments
    private let console: Console
    private let progress: RunSetProgress
    private let options: RunSetOptions
    private var search: RandomSearch.Settings?
    private var headroom: HeadroomRunner.Settings?
    private var test: TestRunner?
    private var baseline: BaselineCheck?
    private let version: String

    /// Returns nil if the command is a single run.
    static func run(
        _ command: ParsedCommand,
        _ console: Console,
        version: String,
        isTest: Bool = false
    )
        throws(UsageError) -> Int32?
    {
        guard let arguments = try RunSetArguments(command, isTest: isTest) else { return nil }
        let set = try RunSetCommand(arguments, console, version: version)
        if command.hasOption("--check") {
            return try CheckCommand.run(arguments.plan.base, command: command, console: console)
        }
        do throws(ClusterError) {
            return try set.run()
        } catch {
            console.printError(error.message, hint: error.hint)
            return ExitCode.inconclusive
        }
    }

    private init(_ arguments: RunSetArguments, _ console: Console, version: String)
        throws(UsageError)
    {
        let command = arguments.command
        (self.arguments, self.console, self.version) = (arguments, console, version)
        self.progress = RunSetProgress(console)
        self.options = try arguments.makeOptions()
        self.baseline = try command.optionValue("--baseline").map(BaselineCheck.init(path:))
        if command.hasOption("--headroom") {
            self.headroom = try .init(plan: arguments.plan.base, load: arguments.loadPlan)
        }
        if arguments.plan.tested != nil {
            self.test = try TestRunner(arguments.plan, load: arguments.loadPlan)
        }
        guard arguments.isRandom else { return }
        self.search = try RandomSearch.Settings(
            budget: command.optionValue("--budget"),
            seed: command.optionValue("--seed"),
            plan: arguments.plan.base
        )
    }

    private func run() throws(ClusterError) -> Int32 {
        let session = try RunSetSession(
            self.arguments.plan,
            name: self.arguments.name,
            identity: self.arguments.identity,
            options: self.options,
            progress: self.progress
        )
        var remote: CampaignExecutor?
        if let address = self.arguments.command.optionValue("--ray") {
            remote = try CampaignExecutor(
                address: address,
                plan: self.arguments.plan,
                session: session
            )
        }
        defer { remote?.close() }
        var report = try session.run(on: remote) { executor throws(ClusterError) in
            try self.runRows(of: session, on: executor)
        }
        let directory = session.options.directory
        if let baseline = self.baseline {
            report.baseline = baseline.compare(with: .set(report), console: self.console)
            try RunSetFiles.write(report, to: directory)
        }
        return ReportPrinter(command: self.arguments.command, console: self.console).finish(
            .set(report),
            page: directory + "/report.html"
        )
    }

    /// Prints each finding as soon as a run has confirmed it.
    private func run(_ test: TestRunner, in session: RunSetSession, on executor: any RunExecutor)
        throws(ClusterError) -> RunSetReport
    {
        var shown: Set<[String]> = []
        let view = SignOffView(style: self.console.errorStyle)
        return try test.run(in: session, on: executor, atoll: self.version) { report in
            for finding in report.signOff?.findings ?? []
            where shown.insert(finding.identity).inserted {
                self.progress.clearStatus()
                self.console.printToStandardError(view.render(finding))
            }
        }
    }

    private func runRows(of session: RunSetSession, on executor: any RunExecutor)
        throws(ClusterError) -> RunSetReport
    {
        if let test = self.test { return try self.run(test, in: session, on: executor) }
        // The first view keeps the columns of all rows under its header.
        var firstView: RunSetView?
        let printRow = { (report: RunSetReport, row: RunSetRow) in
            let view =
                firstView
                ?? RunSetView(report: report, style: self.console.errorStyle, isFinal: false)
            self.progress.clearStatus()
            self.console.printToStandardError(
                (firstView == nil ? view.header : "") + view.render(row)
            )
            firstView = view
        }
        if let settings = self.headroom {
            var runner = HeadroomRunner(settings, session: session)
            return try runner.run(on: executor, onRow: printRow)
        }
        guard let settings = self.search else {
            return try RunSetRunner(self.arguments.plan, session: session)
                .run(on: executor, onRow: printRow)
        }
        return try RandomSearch(
            settings,
            options: session.options,
            load: self.arguments.loadPlan,
            values: self.arguments.shown.optionValues,
            log: self.progress.log
        ).run(on: executor) { printRow($0, $1) }
    }
}
