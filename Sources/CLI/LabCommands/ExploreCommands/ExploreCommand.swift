public import CommandKit
import Emulators
import Explore
import ExploreAnalysis
import JSON
import LabKit
import OperatingSystem
import Redaction
import Topology
import UserText

/// `atoll explore`: reruns the user's tests with faults aimed at one request at a time.
public enum ExploreCommand {
    public static let all = CommandSpec.parse(
        """
        explore: find bugs in your program by rerunning its tests with one fault at a time
        -- COMMAND …: the tests, such as pytest, npm test, go test, mvn test or rspec
        --budget DURATION: stop after this time; if any is left, also try pairs of faults
        --test ID: explore only this test; may be repeated
        --effect EFFECT: try only this effect, such as lost-response or race; may be repeated
        --scope SCOPE: try single-region, multi-region or all effects, and judge every table as a \
        global table (default: try all, but only note what a table without replicas would lose)
        --like EMULATOR: explore a suite that was written for moto or dynamodb-local
        --replay FILE: repeat one finding
        --skip-effect EFFECT: leave this effect out; may be repeated
        --fail-on CLASS: also fail on this class of notes, such as read-back; may be repeated
        --declare FACT: describe an attribute or function, as in cache:load; may be repeated
        --consistency KIND: make tables eventual (MREC, default) or strong (MRSC)
        --include-test-code: also target the requests of fixtures and test functions
        --unit UNIT: rerun a test (default), or its file if tests depend on each other
        --isolation KIND: run trials in a shared runner (default), or each in its own process
        --whole-command: rerun all of the command for each trial
        --list-tests SCRIPT: prints one test per line; COMMAND gets each as {} and $ATOLL_TEST
        \(LanguageAdapter.option)
        --port PORT: serve DynamoDB on this port, for a program with a fixed endpoint
        --timeout DURATION: end a trial as hung (default: 65s plus three times its baseline)
        --no-resume: start over instead of continuing an unfinished exploration
        --no-fork: run the setup of a pytest test again for each trial
        --jobs N: run N trials at once, each on its own cluster (default 1)
        --shard I/N: explore only the Ith of N parts
        --seed N: vary the order of the trials (default 1)
        --emit-test: write a regression test for each finding
        --accepted FILE: findings that do not fail the run (default atoll-accepted.txt)
        --accept: add this run's findings to that file
        --output FOLDER: for replay files, report.html and junit.xml (default .atoll/findings)
        \(CommonOptions.json)
        $ atoll explore -- pytest tests/ # every effect at every call site
        $ atoll explore --scope single-region --budget 5m -- go test ./... # in CI
        $ atoll explore --replay .atoll/findings/3fa2c1d0.json --emit-test # keep it as a test
        = PASS: every call site got every effect that applies, and there is no new finding
        = FAIL: a fault lost data or caused a wrong result
        = INCONCLUSIVE: some call sites or effects were not tried
        """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        var options = try ExploreOptions(command)
        let replay = try command.optionValue("--replay").map(ReplayFile.load)
        if let replay { self.applySettings(of: replay, to: &options, command) }
        try CommandRedaction.rejectPlaceholder(in: command)
        try CommandRedaction.rejectPlaceholder(
            in: [options.command.joined(separator: " ")],
            of: "the finding's command",
            hint: "Give the whole command again: atoll explore --replay FILE -- COMMAND"
        )
        options.withholdArguments(of: command)
        try options.addDeclarations(replay?.declarations ?? [], from: "the finding's declaration")
        try self.checkProgramExists(options.command.first, emulating: options.emulator)
        try options.runner.checkTestNamePlaceholder(in: options.command)
        options.adapter = try LanguageAdapter.select(
            named: options.runner.adapter,
            for: options.command
        )
        let acceptedPath = command.optionValue("--accepted") ?? FindingFiles.defaultAccepted
        let mustExist = command.hasOption("--accepted") && !command.hasOption("--accept")
        let readsAccepted = replay == nil && (mustExist || Files.exists(acceptedPath))
        options.accepted =
            readsAccepted ? try FindingFiles.readAcceptedFindings(from: acceptedPath) : []
        if Files.exists(acceptedPath) {
            try self.readDeclarations(in: acceptedPath, into: &options)
        }
        let folder = try self.createOutputFolder(for: command)
        var report = try MainLoop.run { [options] loop in
            await FaultExploration(
                options,
                folder: folder,
                display: ProgressBar(on: loop),
                on: loop
            ).run(
                replaying: replay?.finding
            )
        }
        var (page, tests) = (String?.none, [String]())
        do throws(FileError) {
            if command.hasOption("--emit-test") {
                tests = try FindingFiles.writeRegressionTests(
                    for: report.findings,
                    options,
                    isPytest: report.isPytest,
                    in: "."
                )
            }
            if command.hasOption("--accept"), !report.findings.isEmpty {
                try FindingFiles.appendAcceptedFindings(report.findings, to: acceptedPath)
                (report.accepted, report.findings) = (report.accepted + report.findings, [])
                report.updateVerdict()
            }
            if replay == nil {
                let shown = report.redacted(for: options)
                try Files.writeForOwner(Array(shown.junit.utf8), to: folder + "/junit.xml")
                try Files.writeForOwner(Array(shown.html.utf8), to: folder + "/report.html")
                page = folder + "/report.html"
            }
        } catch {
            console.printError(error.description)
            report.problem = report.problem ?? .init(ClusterError(error))
            report.updateVerdict()
        }
        report = report.redacted(for: options)
        let text = report.renderText(console.style, page: page, options: options)
        self.printReport(report, text: text, tests: tests, command, console)
        return report.exitCode
    }

    /// Creates the folder of the findings; one that the user names keeps the usual mode.
    private static func createOutputFolder(for command: ParsedCommand) throws(UsageError) -> String
    {
        let named = command.optionValue("--output")
        do throws(FileError) {
            if let named {
                try Files.createDirectory(named)
            } else {
                try Files.createPrivateDirectory(self.defaultFolder)
            }
        } catch {
            let option = named == nil ? ": --output FOLDER" : "."
            throw UsageError(error.description, hint: "Choose another folder" + option)
        }
        return named ?? self.defaultFolder
    }

    /// Reads the lines `declare KIND:NAME` of the file of accepted findings.
    private static func readDeclarations(in path: String, into options: inout ExploreOptions)
        throws(UsageError)
    {
        let texts = try FindingFiles.readLines(of: path).compactMap { line -> String? in
            let words = line.split(separator: " ", maxSplits: 1)
            guard words.first == "declare" || words.first == "--declare" else { return nil }
            return words.dropFirst().joined()
        }
        try options.addDeclarations(texts, from: "\(path): declare")
    }

    /// Restores the settings of a finding, except those that the command line overrides.
    private static func applySettings(
        of replay: ReplayFile,
        to options: inout ExploreOptions,
        _ command: ParsedCommand
    ) {
        if options.command.isEmpty { options.command = replay.command }
        if !command.hasOption("--consistency") { options.isStrong = replay.isStrong }
        if options.port == 0 { options.port = replay.port }
        options.emulator = options.emulator ?? replay.like.flatMap(ThirdPartyEmulator.init)
        options.assumesGlobalTables = replay.finding.class != .lossIfGlobal
        if !command.hasOption("--fail-on") {
            options.failingClasses = replay.failOn ?? options.failingClasses
        }
        options.hasExplicitEffects = replay.finding.class.isDamage
        options.includesTestCode = replay.includesTestCode
        let isolation = options.runner.isolation.take()
        if options.runner.arguments.isEmpty { options.runner = replay.runner ?? options.runner }
        options.runner.isolation = isolation ?? replay.runner?.isolation
        options.isWholeCommand = replay.finding.test == nil
    }

    private static var defaultFolder: String {
        let (folder, here) = (ClusterDirectory.root + "/findings", Files.currentDirectory + "/")
        return folder.hasPrefix(here) ? String(folder.dropFirst(here.count)) : folder
    }

    private static func checkProgramExists(
        _ program: String?,
        emulating emulator: ThirdPartyEmulator?
    )
        throws(UsageError)
    {
        guard let program else {
            throw UsageError(
                "\"atoll explore\" needs a command after --",
                hint: "For example: atoll explore -- pytest tests/"
            )
        }
        guard TemporaryCluster.canRunProgram(program, emulating: emulator) else {
            throw UsageError(
                "there is no program \(TextEscaper.escapeForTerminal(program))",
                hint: "Name a program on the PATH, or an executable file: -- ./test.sh"
            )
        }
    }

    private static func printReport(
        _ report: ExplorationReport,
        text: String,
        tests: [String],
        _ command: ParsedCommand,
        _ console: Console
    ) {
        if let problem = report.problem { console.printError(problem.message, hint: problem.hint) }
        console.print(JSONValue(encoding: report), for: command, or: text)
        var extra = TextEscaper.sanitizeOutput(tests.map { "Regression test: \($0)\n" }.joined())
        if ClientEnvironment.current["GITHUB_ACTIONS"] == "true" { extra += report.annotations }
        Files.write(
            Array(extra.utf8),
            to: command.hasOption("--json") ? STDERR_FILENO : STDOUT_FILENO
        )
    }
}
