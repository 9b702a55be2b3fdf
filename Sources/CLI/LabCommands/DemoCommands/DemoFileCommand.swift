import CommandKit
import DemoScripts
import Demos
import EventLoop
import JSON
import UserText

/// Copies, plays or searches one demo file.
struct DemoFileCommand: Sendable {
    private let name: String
    private let text: [UInt8]
    private let script: DemoScript
    private let command: ParsedCommand
    private let console: Console

    /// The options that need a demo.
    static let options = [
        "--copy", "--all-orders", "--outcome", "--consistency", "--prune", "--json",
    ]

    private var isJSON: Bool { self.command.hasOption("--json") }
    private var hasOutput: Bool { self.command.hasOption("--output") }

    init(name: String, text: [UInt8], command: ParsedCommand, console: Console) throws(UsageError) {
        (self.name, self.text, self.command, self.console) = (name, text, command, console)
        self.script = try DemoScript(
            yaml: text,
            path: name,
            consistency: Self.parseConsistency(command)
        )
    }

    /// Plays or searches the file, and returns false if a search stopped at its limit.
    func run(adding handout: inout Handout) throws -> Bool {
        if self.command.hasOption("--all-orders"), !self.command.hasOption("--outcome") {
            return try self.search(adding: &handout)
        }
        let script = try self.command.optionValue("--outcome").map(self.findOutcome) ?? self.script
        let json = handout.add(
            script,
            slides: try self.play(script, isShown: !self.isJSON),
            orders: .null
        )
        if self.isJSON { self.console.print(json) }
        return true
    }

    private func search(adding handout: inout Handout) throws -> Bool {
        let (orders, isComplete) = try MainLoop.run { _ throws(ClusterError) in
            let report = try await self.makeReport(for: self.script)
            let view = OrderReportView(
                report: report,
                style: self.console.style,
                command: self.commandLine
            )
            self.console.print(report.json, for: self.command, or: view.render())
            let graph: JSONValue = self.hasOutput ? try await report.makeGraph() : .null
            return (graph, report.isComplete)
        }
        // The narration describes the file's own consistency.
        let hasSlides = self.hasOutput && !self.command.hasOption("--consistency")
        let slides = hasSlides ? try self.play(self.script, isShown: false) : []
        handout.add(self.script, slides: slides, orders: orders)
        return isComplete
    }

    @MainLoop private func makeReport(for script: DemoScript) async throws(ClusterError)
        -> OrderReport
    {
        try await OrderReport(script, alwaysPrunes: self.command.hasOption("--prune"))
    }

    /// The command that selects the same demo.
    private var commandLine: String {
        let option = self.command.optionValue("--consistency").map { " --consistency \($0)" } ?? ""
        return "atoll demo \(TextEscaper.quoteForShell(self.name))\(option)"
            + (self.command.hasOption("--prune") ? " --prune" : "")
    }

    private func play(_ script: DemoScript, isShown: Bool) throws -> [Slide] {
        try DemoCommand.makeRun(self.command, self.console).run { stage throws(ClusterError) in
            let show = SlideShow(script, on: stage)
            guard isShown else { return try await show.waitForSlides() }
            let slides = try await show.present()
            self.suggestCommands(on: stage.screen)
            return slides
        }
    }

    @MainLoop private func suggestCommands(on screen: DemoScreen) {
        guard !self.command.hasOption("--outcome"), !self.hasOutput else { return }
        var commands = self.script.next.map {
            (
                command: SlideShow.escape("atoll " + $0.command),
                purpose: SlideShow.escape($0.purpose)
            )
        }
        if BuiltInDemos.names.contains(self.name) {
            if commands.isEmpty {
                commands = [("\(self.commandLine) --all-orders", "every other order")]
            }
            commands.append(("\(self.commandLine) --copy my.yaml", "a copy to edit"))
        }
        if !commands.isEmpty { screen.printSuggestedCommands(commands) }
    }

    private static func parseConsistency(_ command: ParsedCommand) throws(UsageError) -> DemoScript
        .Consistency?
    {
        guard let word = command.optionValue("--consistency") else { return nil }
        guard ["--all-orders", "--outcome"].contains(where: command.hasOption) else {
            throw UsageError(
                "--consistency would contradict the narration",
                hint: "Add --all-orders, or set consistency in the file."
            )
        }
        guard let consistency = DemoScript.Consistency(rawValue: word) else {
            throw UsageError(
                "unknown consistency \(word)",
                hint: "Use one-region, eventual or strong."
            )
        }
        return consistency
    }

    func copy(to path: String) throws {
        if let other = (Self.options.dropFirst() + ["--output"]).first(
            where: self.command.hasOption
        ) {
            throw UsageError("--copy does not go with \(other)", hint: "Copy the demo first.")
        }
        let isCreated: Bool
        do throws(FileError) { isCreated = try Files.createIfAbsent(self.text, at: path) } catch {
            throw ClusterError(error)
        }
        guard isCreated else {
            throw ClusterError("\(path) already exists", hint: "Choose another name.")
        }
        self.console.print(
            "Copied. Edit the file, and play it: atoll demo \(TextEscaper.quoteForShell(path))\n"
        )
    }

    private func findOutcome(_ number: String) throws -> DemoScript {
        let outcomes = try MainLoop.run { _ throws(ClusterError) in
            try await self.makeReport(for: self.script).outcomes
        }
        guard let index = Int(number), (1...outcomes.count).contains(index) else {
            throw UsageError(
                "--outcome must be a number from 1 to \(outcomes.count)",
                hint: "--all-orders lists the outcomes."
            )
        }
        return outcomes[index - 1].script
    }
}
