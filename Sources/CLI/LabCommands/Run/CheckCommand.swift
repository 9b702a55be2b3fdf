import CommandKit
import Experiments
import JSON
import UserText

/// `atoll run --check`: reports that an experiment is valid, after its options have been checked.
enum CheckCommand {
    static func run(_ plan: ExperimentPlan, command: ParsedCommand, console: Console)
        throws(UsageError) -> Int32
    {
        let outline: ExperimentPlan.Outline
        do { outline = try plan.check() } catch {
            throw UsageError(error.message, hint: error.hint)
        }
        let rows = [
            ("regions", outline.regions), ("tables", outline.tables),
            ("services", outline.services), ("steps", outline.steps),
            ("expect", outline.expectations), ("notes", outline.notes),
        ]
        guard !command.hasOption("--json") else {
            let members = rows.map { JSONValue.Member($0, .array($1.map { .string($0) })) }
            console.print(.object([.init("valid", .bool(true))] + members))
            return ExitCode.success
        }
        var table = ReportTable(indent: 2)
        for (title, values) in rows where !values.isEmpty {
            let lines =
                title == "steps" || title == "notes" ? values : [values.joined(separator: ", ")]
            for (index, line) in lines.enumerated() {
                table.addRow([.dim(index == 0 ? title : ""), .plain(line)])
            }
        }
        let name = TextEscaper.escapeForTerminal(command.positional(at: 0) ?? plan.name, max: 300)
        console.print("\(name) is valid. Nothing was started.\n" + table.rendered(console.style))
        return ExitCode.success
    }
}
