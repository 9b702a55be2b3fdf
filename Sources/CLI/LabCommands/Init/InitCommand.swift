public import CommandKit
import Experiments
import TableTemplates
import Topology
import UserText

/// `atoll init`: writes a first experiment for the project in the current folder.
public enum InitCommand {
    public static let all = CommandSpec.parse(
        """
        init: write a first experiment for the application in this folder
        [FILE]: the name of the new file (default: atoll.yaml)
        $ atoll init # looks for a template, table files and a Procfile
        """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        let path = command.positional(at: 0) ?? ProjectFile.fileName
        guard !path.isEmpty, !path.contains("/") else {
            throw UsageError(
                "\"atoll init\" takes the name of a file in the current folder",
                hint: "Change to the application's folder, and run: atoll init"
            )
        }
        let survey = ProjectSurvey()
        let draft = ExperimentDraft(survey)
        let isCreated: Bool
        do throws(FileError) {
            isCreated = try Files.createIfAbsent(Array(draft.text.utf8), at: path)
        } catch {
            throw ClusterError(error.description, hint: "Run it in a folder that you can write.")
        }
        let name = TextEscaper.escapeForTerminal(path, max: 300)
        guard isCreated else {
            throw ClusterError(
                "\(name) exists, and was not changed",
                hint: "Name a new file: atoll init draft.yaml"
            )
        }
        var seen: Set<String> = []
        let tables = survey.tables.map(\.name).filter { seen.insert($0).inserted }
        var table = ReportTable(indent: 2)
        for (title, names) in [
            ("regions", survey.regions), ("tables", tables),
            ("services", survey.services.map { "\($0.name) (from \($0.origin))" }),
            ("routing", [survey.input == nil ? draft.routing.summary : "none, without HTTP"]),
        ] {
            table.addRow([
                .dim(title), .plain(names.isEmpty ? "none found" : names.joined(separator: ", ")),
            ])
        }
        console.print("Wrote \(name).\n" + table.rendered(console.style))
        console.print("Edit the lines below each TODO:\n")
        for item in draft.openItems { console.print("  \(name):\(item.line)  \(item.text)\n") }
        if !survey.skipped.isEmpty {
            console.print("The end of \(name) lists the files that were not used, and why.\n")
        }
        let word = TextEscaper.quoteForShell((path.hasPrefix("-") ? "./" : "") + path)
        console.print(
            survey.services.isEmpty
                ? "Next: atoll run \(word) --check\n"
                : survey.input != nil
                    ? "Next: atoll run \(word)\n"
                    : "Next: atoll test\(path == ProjectFile.fileName ? "" : " " + word)\n"
        )
        return ExitCode.success
    }
}
