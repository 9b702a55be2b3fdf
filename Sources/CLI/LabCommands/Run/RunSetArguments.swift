import CommandKit
import Experiments
import Primitives
import Redaction
import RunSets
import Topology
import UserText

/// Checks the command line of a set, and separates its own options from those of its runs.
struct RunSetArguments {
    let command: ParsedCommand
    let plan: RunSetPlan
    /// The command with a placeholder for each withheld value.
    let shown: ParsedCommand
    private let redactor: Redactor
    /// The command with only the options that every run gets.
    private let common: ParsedCommand

    /// The options that each make a set.
    private static let setOptions = ["--scenarios", "--vary", "--headroom"]
    private static let searchOptions = ["--budget", "--seed"]
    /// The options that only a set accepts.
    static let options =
        ["--scenarios", "--vary", "--headroom", "--jobs", "--timeout", "--ray", "--include"]
        + searchOptions
    /// The options that may differ when a set is continued.
    private static let neutralOptions = [
        "--jobs", "--timeout", "--json", "--baseline", "--output", "--ray", "--verbose",
    ]
    private static let jobsMax = 32

    /// Returns nil if the command is a single run.
    ///
    /// With `isTest`, the command has the scenarios of `atoll test`.
    init?(_ command: ParsedCommand, isTest: Bool = false) throws(UsageError) {
        try Self.rejectInapplicableOptions(command)
        guard Self.isSet(command) else { return nil }
        let selection = Self.selection(in: command)
        let scenarios =
            selection.isEmpty
            ? [] : try ScenarioCatalog.resolve(selection.filter { $0 != "random" })
        var common = command
        common.options.removeAll {
            (Self.options + Self.neutralOptions + ["--repeat"]).contains($0.name)
        }
        if command.hasOption("--headroom"), try RunCommand.loadPlan(common).steps.isEmpty,
            !common.hasOption("--scenario")
        {
            common.options.append(("--scenario", "region-dead"))
        }
        let fixed = isTest ? [] : Self.takeScenarioParameters(from: &common, scenarios: scenarios)
        let load: RunSetPlan.Loader = { [common] extra throws(UsageError) in
            try Self.loadPlan(common, adding: extra)
        }
        let plan =
            if isTest {
                try RunSetPlan(testing: scenarios, load: load)
            } else {
                try RunSetPlan(
                    scenarios: scenarios,
                    varied: Self.parseVariedSettings(command),
                    fixed: fixed,
                    repeatCount: RunCommand.parseRepeatCount(command),
                    load: load
                )
            }
        let redaction = plan.base.redaction(of: command)
        (self.command, self.common, self.plan) = (command, common, plan)
        self.shown = redaction.shown
        self.redactor = plan.base.redactor.adding(Redactor(withholding: redaction.withheld))
    }

    var isRandom: Bool { Self.selection(in: self.command) == ["random"] }

    /// The name under which the set is saved.
    var name: String {
        guard self.plan.tested == nil else { return self.plan.base.name + "-test" }
        let kind = Self.setOptions.first(where: self.command.hasOption)?.dropFirst(2) ?? ""
        return "\(self.plan.base.name)-\(self.isRandom ? "random" : kind)"
    }

    var identity: RunSetIdentity {
        RunSetIdentity(
            arguments: self.words(in: self.command, omitting: Self.neutralOptions),
            shownArguments: self.words(in: self.shown, omitting: Self.neutralOptions)
        )
    }

    func loadPlan(adding extra: [RunSetPlan.Option]) throws(UsageError) -> ExperimentPlan {
        try Self.loadPlan(self.common, adding: extra)
    }

    func makeOptions() throws(UsageError) -> RunSetOptions {
        var options = RunSetOptions()
        options.experiment = self.command.positional(at: 0)
        options.arguments = self.common.options.flatMap(self.words(of:))
        options.program = self.command.program
        let shownOptions = self.plan.base.redaction(of: self.common).shown.options
        options.shownArguments = shownOptions.flatMap(self.words(of:))
        (options.shownProgram, options.redactor) = (self.shown.program, self.redactor)
        options.variedNames = try Self.parseVariedSettings(self.command).map(\.name)
        options.included = self.command.optionValues("--include")
        options.repeatCount = try RunCommand.parseRepeatCount(self.command)
        options.directory = self.command.optionValue("--output") ?? ""
        let (verb, implied) = self.plan.tested == nil ? ("run", []) : ("test", ["--scenarios"])
        options.command =
            (["atoll", verb] + self.words(in: self.shown, omitting: ["--json"] + implied))
            .map(TextEscaper.quoteForShell).joined(separator: " ")
        if let text = self.command.optionValue("--jobs") {
            guard let jobs = Int(text), (1...Self.jobsMax).contains(jobs) else {
                throw UsageError(
                    "--jobs \(text) is not a number from 1 to \(Self.jobsMax)",
                    hint: "For example: --jobs 1"
                )
            }
            options.jobs = jobs
        }
        if let text = self.command.optionValue("--timeout") {
            guard let span = try? UnitValueParser.parseDuration(text),
                (Nanoseconds.seconds(1)...Nanoseconds.seconds(86_400)).contains(span)
            else {
                throw UsageError(
                    "--timeout \(text) is not between 1s and 24h",
                    hint: "For example: --timeout 5m"
                )
            }
            options.timeout = span
        }
        return options
    }

    private func words(in command: ParsedCommand, omitting names: [String]) -> [String] {
        let options = command.options.filter { !names.contains($0.name) }
        let program = command.program.isEmpty ? [] : ["--"] + command.program
        return command.positionals + options.flatMap(self.words(of:)) + program
    }

    private func words(of option: RunSetPlan.Option) -> [String] {
        guard self.command.spec.options.first(where: { $0.name == option.name })?.value != nil
        else {
            return [option.name]
        }
        return option.value.hasPrefix("-")
            ? ["\(option.name)=\(option.value)"] : [option.name, option.value]
    }

    // MARK: Rows

    private static func isSet(_ command: ParsedCommand) -> Bool {
        self.setOptions.contains(where: command.hasOption)
    }

    private static func selection(in command: ParsedCommand) -> [String] {
        command.optionValues("--scenarios").flatMap { text in
            Files.exists(text)
                ? [text]
                : text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        }
    }

    private static func loadPlan(_ common: ParsedCommand, adding extra: [RunSetPlan.Option])
        throws(UsageError) -> ExperimentPlan
    {
        var command = common
        command.options += extra
        return try RunCommand.loadPlan(command)
    }

    /// Removes and returns the values of `--set` that only some of the scenarios declare.
    private static func takeScenarioParameters(
        from command: inout ParsedCommand,
        scenarios: [FailureScenario]
    ) -> [RunSetPlan.Option] {
        var taken: [RunSetPlan.Option] = []
        command.options = command.options.filter { option, text in
            guard option == "--set", let sign = text.firstIndex(of: "=") else { return true }
            let name = String(text[..<sign])
            let count = scenarios.count { $0.accepts(name) }
            guard count > 0, count < scenarios.count else { return true }
            taken.append((name, String(text[sign...].dropFirst())))
            return false
        }
        return taken
    }

    private static func parseVariedSettings(_ command: ParsedCommand) throws(UsageError)
        -> [VariedSetting]
    {
        var given = command.optionValues("--set").map { String($0.prefix { $0 != "=" }) }
        given += RunSetPlan.optionSettings.filter { command.hasOption("--" + $0) }
        var settings: [VariedSetting] = []
        for text in command.optionValues("--vary") {
            let setting = try VariedSetting(parsing: text)
            guard !given.contains(setting.name) else {
                throw UsageError(
                    "--vary \(setting.name) conflicts with another option that sets it",
                    hint: "List all of its values in one --vary."
                )
            }
            given.append(setting.name)
            settings.append(setting)
        }
        return settings
    }

    /// Rejects options that would be ignored, so that the verdict does not appear to reflect them.
    private static func rejectInapplicableOptions(_ command: ParsedCommand) throws(UsageError) {
        func reject(_ options: [String], _ problem: String, hint: String = "Omit one of them.")
            throws(UsageError)
        {
            guard let option = options.first(where: command.hasOption) else { return }
            throw UsageError("\(option) \(problem)", hint: hint)
        }
        let selection = self.selection(in: command)
        if selection.contains("random") {
            let others = ["--vary", "--repeat", "--baseline"]
            try reject(others, "cannot be combined with --scenarios random")
            if selection.count > 1 {
                try reject(["--scenarios"], "random excludes other scenarios")
            }
        } else {
            let hint =
                "For example: --scenarios random --budget 5m --seed 7. Simulations use --seeds."
            try reject(["--budget"], "needs --scenarios random or --all-orders", hint: hint)
            try reject(["--seed"], "needs --scenarios random", hint: hint)
        }
        if !command.hasOption("--ray") {
            try reject(["--include"], "needs --ray", hint: "Omit it.")
        }
        guard self.isSet(command) else {
            return try reject(self.options, "needs --scenarios or --vary", hint: "Omit it.")
        }
        if command.hasOption("--headroom") {
            try reject(
                ["--scenarios", "--vary", "--repeat", "--baseline", "--ray"],
                "cannot be combined with --headroom",
                hint: "Omit it. To choose the fault, use --scenario NAME."
            )
            try reject(
                ["--cluster", "--hold", "--keep", "--seeds", "--both"],
                "cannot be combined with --headroom"
            )
            return
        }
        if !selection.isEmpty { try reject(["--scenario"], "cannot be combined with --scenarios") }
        let conflict = "cannot be combined with --scenarios or --vary"
        try reject(
            ["--cluster", "--hold", "--keep"],
            conflict,
            hint: "Use it for a single run, with --scenario NAME or --set NAME=VALUE."
        )
        try reject(
            ["--simulate", "--seeds", "--no-shrink", "--both"],
            conflict,
            hint: selection.isEmpty
                ? "Simulate one value at a time, with --set NAME=VALUE."
                : "Omit it: scenarios run only on real processes."
        )
    }
}
