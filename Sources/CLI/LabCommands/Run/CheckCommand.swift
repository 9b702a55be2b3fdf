import CommandKit
import Experiments
import JSON
import TableTemplates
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
            ("expect", outline.expectations), ("unapplied", outline.unapplied.map(\.text)),
            ("notes", outline.notes),
        ]
        guard !command.hasOption("--json") else {
            let members = rows.map { JSONValue.Member($0, .array($1.map { .string($0) })) }
            var json = JSONValue.object([.init("valid", .bool(true))] + members)
            json["unapplied"] = .array(outline.unapplied.map(Self.encode))
            console.print(json)
            return ExitCode.success
        }
        var table = ReportTable(indent: 2)
        for (title, values) in rows where !values.isEmpty {
            let isList = ["steps", "notes", "unapplied"].contains(title)
            let lines = isList ? values : [values.joined(separator: ", ")]
            for (index, line) in lines.enumerated() {
                table.addRow([.dim(index == 0 ? title : ""), .plain(line)])
            }
        }
        let name = TextEscaper.escapeForTerminal(command.positional(at: 0) ?? plan.name, max: 300)
        let state = outline.unapplied.isEmpty ? "is valid" : "is valid, but cannot pass"
        console.print("\(name) \(state). Nothing was started.\n" + table.rendered(console.style))
        return ExitCode.success
    }

    private static func encode(_ setting: UnappliedSetting) -> JSONValue {
        [
            "name": .string(setting.name), "file": .string(setting.file),
            "line": .integer(setting.line), "reason": .string(setting.reason),
        ]
    }
}
