import CommandKit
import DemoScripts
import Demos
import EventLoop
import JSON
import TemporaryClusters
import UserText

/// Copies, plays or searches one demo file.
struct DemoFileCommand: Sendable {
    let name: String
    let text: [UInt8]
    let command: ParsedCommand
    let console: Console

    /// The options that only a demo file supports.
    static let options = ["--copy", "--all-orders", "--outcome", "--consistency", "--json"]

    private var isJSON: Bool { self.command.hasOption("--json") }
    private var output: String? { self.command.optionValue("--output") }

    func run() throws {
        if let path = self.command.optionValue("--copy") { return try self.copy(to: path) }
        var script = try DemoScript(
            yaml: self.text,
            path: self.name,
            consistency: self.parseConsistency()
        )
        var orders = JSONValue.null
        if let number = self.command.optionValue("--outcome") {
            script = try self.findOutcome(number, of: script)
        } else if self.command.hasOption("--all-orders") {
            orders = try MainLoop.run { [script] _ throws(ClusterError) in
                let report = try await OrderReport(script)
                self.console.print(report.json, for: self.command, or: self.render(report))
                return self.output == nil ? .null : try await report.makeGraph()
            }
            // The narration describes the file's own consistency.
            guard self.output != nil, !self.command.hasOption("--consistency") else {
                return try self.save(
                    Handout(
                        title: script.title,
                        regions: script.regions,
                        slides: [],
                        orders: orders
                    )
                )
            }
        }
        try DemoCommand.makeRun(self.command, self.console).run {
            [script, orders] stage throws(ClusterError) in
            stage.screen.prompt("running the steps on a cluster on this machine …")
            let slides = try await script.play(on: stage.cluster.start(topology: script.topology))
            await stage.cluster.close()
            stage.screen.removePrompt()
            let handout = Handout(
                title: script.title,
                regions: script.regions,
                slides: slides,
                orders: orders
            )
            if orders == .null, self.isJSON {
                self.console.print(handout.json)
            } else if orders == .null {
                await SlideShow(script: script, slides: slides, stage: stage).present()
            }
            try self.save(handout)
        }
    }

    private func save(_ handout: Handout) throws(ClusterError) {
        try DemoCommand.save(handout, self.command, self.console)
    }

    private func parseConsistency() throws(UsageError) -> DemoScript.Consistency? {
        guard let word = self.command.optionValue("--consistency") else { return nil }
        guard ["--all-orders", "--outcome"].contains(where: self.command.hasOption) else {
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

    private func copy(to path: String) throws {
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

    private func findOutcome(_ number: String, of script: DemoScript) throws -> DemoScript {
        let outcomes = try MainLoop.run { _ throws(ClusterError) in
            try await OrderReport(script).outcomes
        }
        guard let index = Int(number), (1...outcomes.count).contains(index) else {
            throw UsageError(
                "--outcome must be a number from 1 to \(outcomes.count)",
                hint: "--all-orders lists the outcomes."
            )
        }
        return outcomes[index - 1].script
    }

    @MainLoop private func render(_ report: OrderReport) -> String {
        let style = self.console.style
        var lines: [String] = []
        for (number, outcome) in zip(1..., report.outcomes) {
            let verdict = outcome.isAnomaly ? style.red("ANOMALY") : "as on one copy"
            let orders = outcome.orderCount + (outcome.orders == 1 ? " order" : " orders")
            lines.append(style.bold("Outcome \(number)") + ", in \(orders): \(verdict)")
            lines += (outcome.lines + outcome.causes).map { "  " + SlideShow.escape($0) }
        }
        let count = report.outcomes.count(where: \.isAnomaly)
        let total = DisplayFormat.pluralize(report.outcomes.count, "outcome")
        lines.append("")
        lines.append(
            style.bold(
                count == 0
                    ? "No anomaly: a single copy can give every outcome."
                    : "A single copy could never give \(count) of \(total)."
            )
        )
        lines += report.warnings.map { "! " + $0 } + report.assumptions
        if let first = report.outcomes.firstIndex(where: \.isAnomaly) {
            let option =
                self.command.optionValue("--consistency").map { " --consistency \($0)" } ?? ""
            lines.append(
                "Play one: atoll demo \(TextEscaper.quoteForShell(self.name))\(option) "
                    + "--outcome \(first + 1)"
            )
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
