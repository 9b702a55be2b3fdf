import ClusterFiles
import CommandKit
import Experiments
import JSON
import LabKit
import Primitives
import Redaction
import RunReports
import RunSets
import SkippingClock
import TableTemplates
import Topology
import UserText

/// `atoll run`: injects faults while a program uses a cluster, measures, and gives a verdict.
struct RunCommand {
    private let command: ParsedCommand
    private let console: Console
    private let version: String
    private let plan: ExperimentPlan
    private let progress: RunProgress

    static func run(
        _ command: ParsedCommand,
        _ console: Console,
        version: String
    ) throws(UsageError) -> Int32 {
        ChildRun.terminateWithSet()
        SkippedRun.terminateWithController()
        return try RunCommand(
            command: command,
            console: console,
            version: version,
            plan: self.loadPlan(command),
            progress: RunProgress(console, isJSON: command.hasOption("--json"))
        ).run()
    }

    /// Loads the experiment, and applies the options that change it.
    static func loadPlan(_ command: ParsedCommand) throws(UsageError) -> ExperimentPlan {
        let minute = try self.parseFISMinuteLength(command)
        var plan = try self.makeLoader(command).loadPlan(named: command.positional(at: 0))
        let region = command.optionValue("--region")
        if !plan.configureFISTemplates(region: region, minute: minute),
            region != nil || minute != nil
        {
            throw UsageError(
                "--minute and --region apply to FIS templates, but this experiment has none",
                hint: "For example: atoll run template.json --minute 2s"
            )
        }
        try plan.overrideExpectations(command.optionValues("--expect"))
        plan.selectReplicaPolicy(try ReplicaPolicy.parseOption(of: command))
        try self.applyConsistencyOption(command, to: &plan)
        plan.choose(try command.parseTopologyChoices())
        try self.applyProbeOptions(command, to: &plan)
        try self.applyApplicationOptions(command, to: &plan)
        try self.applyClockOption(command, to: &plan)
        try plan.applyProduction()
        try plan.withholdValues(of: command, varied: ChildRun.variedNames)
        return plan
    }

    private static func applyClockOption(_ command: ParsedCommand, to plan: inout ExperimentPlan)
        throws(UsageError)
    {
        let simulation = ["--simulate", "--seeds", "--both"].first(where: command.hasOption)
        if let simulation, command.hasOption("--clock") {
            throw UsageError(
                "--clock cannot be combined with \(simulation)",
                hint: "Omit --clock: a simulation has its own virtual time."
            )
        }
        try plan.selectClock(
            simulation == nil ? command.optionValue("--clock") : "real",
            usesRunningCluster: command.hasOption("--cluster")
        )
    }

    private static func applyProbeOptions(_ command: ParsedCommand, to plan: inout ExperimentPlan)
        throws(UsageError)
    {
        try plan.overrideProbe(directory: Files.currentDirectory, values: command.optionValues)
        guard plan.hasProbe else { return }
        guard let option = ["--simulate", "--seeds", "--both"].first(where: command.hasOption)
        else {
            return
        }
        throw UsageError("a probe cannot be simulated", hint: "Omit \(option).")
    }

    /// Applies `--hold` and `--keep`, and rejects what cannot work with them or with services.
    private static func applyApplicationOptions(
        _ command: ParsedCommand,
        to plan: inout ExperimentPlan
    ) throws(UsageError) {
        plan.isHeld = command.hasOption("--hold")
        plan.keepsCluster = command.hasOption("--keep")
        if let setting = plan.realOnlySetting,
            let option = ["--simulate", "--seeds", "--both"].first(where: command.hasOption)
        {
            throw UsageError("\(setting) cannot be simulated", hint: "Omit \(option).")
        }
        for (one, other) in [
            ("--hold", "--repeat"), ("--keep", "--repeat"), ("--keep", "--cluster"),
            ("--baseline", "--both"),
        ]
        where command.hasOption(one) && command.hasOption(other) {
            throw UsageError("\(one) cannot be combined with \(other)", hint: "Omit one of them.")
        }
        if plan.isHeld, plan.comparesConsistencyModes {
            throw UsageError(
                "--hold needs a single consistency mode",
                hint: "For example: --consistency strong"
            )
        }
        try plan.connectWorkloadToRouter()
    }

    /// Applies `--consistency`, and specializes the plan for one mode unless it uses both.
    private static func applyConsistencyOption(
        _ command: ParsedCommand,
        to plan: inout ExperimentPlan
    )
        throws(UsageError)
    {
        try plan.selectConsistency(command.optionValue("--consistency"))
        guard plan.comparesConsistencyModes else { return }
        guard let option = ["--both", "--cluster"].first(where: command.hasOption) else { return }
        throw UsageError(
            "\(option) needs a single consistency mode",
            hint: "For example: --consistency strong"
        )
    }

    private func run() throws(UsageError) -> Int32 {
        try self.rejectInapplicableOptions()
        var options = ExperimentRunner.Options(version: self.version, commandLine: self.commandLine)
        options.isSimulated = self.isSimulated
        options.seeds = try self.parseSeedRange()
        options.repeatCount = try Self.parseRepeatCount(self.command)
        options.directory = self.command.optionValue("--output")
        options.cluster = self.command.optionValue("--cluster")
        options.shrinks = !self.command.hasOption("--no-shrink")
        let baseline = try self.command.optionValue("--baseline").map(BaselineCheck.init(path:))
        if self.command.hasOption("--check") {
            return try CheckCommand.run(self.plan, command: self.command, console: self.console)
        }
        var (plan, voidReason) = (self.plan, String?.none)
        if plan.skipsWaiting, SharedClock.current == nil {
            let experiment = self.command.positional(at: 0)
            switch SkippedRun.repeatOwnCommand(experiment: experiment, progress: self.progress) {
            case .finished(let exitCode): return exitCode
            case .void(let reason): voidReason = reason
            }
        }
        plan.recordClock(isSkipping: SharedClock.current != nil, voidReason: voidReason)
        let runner = ExperimentRunner(plan, options: options, progress: self.progress)
        do throws(ClusterError) {
            if self.command.hasOption("--both") { return try self.compareSimulatedWithReal(runner) }
            var (report, directory) = try runner.run()
            SharedClock.current?.confirmResults()
            report.baseline = baseline?.compare(with: .run(report), console: self.console)
            try ReportFiles.write(report, to: directory)
            return ReportPrinter(command: self.command, console: self.console).finish(
                .run(report),
                page: directory.page
            )
        } catch {
            SharedClock.current?.confirmResults()
            self.console.printError(error.message, hint: error.hint)
            return ExitCode.inconclusive
        }
    }

    // MARK: Options

    static func makeLoader(_ command: ParsedCommand) throws(UsageError) -> ExperimentLoader {
        var loader = ExperimentLoader()
        loader.program = command.program
        loader.region = command.optionValue("--region")
        loader.clusterRegions = self.runningClusterRegions(command)
        loader.timeScale = try command.parseTimeScale()
        loader.hasProbe = command.hasOption("--probe")
        loader.waitsForProgram = command.hasOption("--wait")
        loader.isImmediate = command.hasOption("--immediate")
        loader.keepsCredentials = command.hasOption("--keep-credentials")
        loader.templateParameters = try TemplateParameters.parseOption(of: command)
        loader.scenario = command.optionValue("--scenario")
        loader.expectations = command.optionValues("--expect")
        loader.tables = command.optionValues("--tables")
        for text in command.optionValues("--set") {
            guard let sign = text.firstIndex(of: "=") else {
                throw UsageError("--set \(text) has no value", hint: "For example: --set outage=8s")
            }
            loader.parameters[String(text[..<sign])] = String(text[sign...].dropFirst())
        }
        return loader
    }

    private static func parseFISMinuteLength(_ command: ParsedCommand) throws(UsageError)
        -> Nanoseconds?
    {
        guard let text = command.optionValue("--minute") else { return nil }
        guard let span = try? UnitValueParser.parseDuration(text),
            (Nanoseconds.milliseconds(1)...Nanoseconds.seconds(60)).contains(span)
        else {
            throw UsageError(
                "--minute \(text) is not between 1ms and 1m",
                hint: "For example: --minute 2s"
            )
        }
        return span
    }

    /// Returns the regions of `--cluster`; nil if it is not running, which the run reports later.
    private static func runningClusterRegions(_ command: ParsedCommand) -> [String]? {
        command.optionValue("--cluster").flatMap {
            try? ClusterDirectory.runningCluster(named: $0)
        }?
        .regions.map(\.name)
    }

    private var isSimulated: Bool {
        self.command.hasOption("--simulate") || self.command.hasOption("--seeds")
    }

    /// Rejects options that would be ignored, so that the verdict does not appear to reflect them.
    private func rejectInapplicableOptions() throws(UsageError) {
        let isBoth = self.command.hasOption("--both")
        if self.command.hasOption("--repeat"), self.isSimulated || isBoth {
            throw UsageError(
                "--repeat applies only to real runs: a simulated run is deterministic",
                hint: "Simulate several seeds instead: --seeds 1..5"
            )
        }
        if self.command.hasOption("--cluster"), self.isSimulated, !isBoth {
            throw UsageError(
                "a simulated run cannot use --cluster",
                hint: "Omit --cluster, or add --both to compare a simulated run with a real one."
            )
        }
        if self.command.hasOption("--cluster"), self.command.hasOption("--immediate") {
            throw UsageError(
                "--immediate cannot change a running cluster",
                hint: "Omit it here, and start the cluster with it: atoll up --immediate"
            )
        }
        let seeds = try self.parseSeedRange()
        guard isBoth, seeds.lowerBound != seeds.upperBound else { return }
        throw UsageError("--both compares one seed", hint: "For example: --both --seeds 7")
    }

    static func parseRepeatCount(_ command: ParsedCommand) throws(UsageError) -> Int {
        guard let text = command.optionValue("--repeat") else { return 1 }
        guard let number = Int(text), (1...1_000).contains(number) else {
            throw UsageError(
                "--repeat \(text) is not a number from 1 to 1000",
                hint: "For example: --repeat 5"
            )
        }
        return number
    }

    private func parseSeedRange() throws(UsageError) -> ClosedRange<UInt64> {
        guard let text = self.command.optionValue("--seeds") else { return 1...1 }
        let ends = text.split(separator: ".", omittingEmptySubsequences: true).map { UInt64($0) }
        guard let first = ends.first ?? nil, let last = ends.last ?? nil, ends.count <= 2,
            first <= last, last - first < 100_000
        else {
            throw UsageError(
                "--seeds \(text) is not a range of seeds",
                hint: "For example: --seeds 1..200"
            )
        }
        return first...last
    }

    private func commandLine(isReal: Bool, consistency: String?) -> String {
        let shown = self.plan.redaction(of: self.command, varied: ChildRun.variedNames).shown
        var arguments = ["atoll", "run"] + shown.positionals
        let options =
            isReal ? ["--cluster", "--clock", "--expect", "--region", "--minute"] : ["--expect"]
        for option in options + [
            "--time", "--replication", "--capacity", "--add-replicas", "--set", "--parameter",
            "--tables", "--scenario",
        ]
            + ExperimentPlan.probeOptions
        {
            arguments += shown.optionValues(option).flatMap { [option, $0] }
        }
        if let consistency { arguments += ["--consistency", consistency] }
        let flags = ["--wait", "--immediate", "--keep-credentials", "--hold"]
        arguments += flags.filter(self.command.hasOption)
        if !shown.program.isEmpty { arguments += ["--"] + shown.program }
        return arguments.map(TextEscaper.quoteForShell).joined(separator: " ")
    }

    // MARK: Output

    private func compareSimulatedWithReal(_ runner: ExperimentRunner) throws(ClusterError) -> Int32
    {
        guard let (simulated, real) = try runner.runSimulatedAndReal() else {
            return ExitCode.inconclusive
        }
        let comparison = SimulatedRealComparison(simulated: simulated, real: real)
        if self.command.hasOption("--json") {
            self.console.print(comparison.json)
        } else {
            self.console.print("\n" + comparison.render(self.console.style))
        }
        return comparison.verdict.exitCode
    }

}
