import CommandKit
import Experiments
import JSON

/// `atoll run` alone: lists the experiments that it finds by name.
enum ListExperimentsCommand {
    /// Whether the command names nothing to run or to measure.
    static func isRequested(by command: ParsedCommand) -> Bool {
        command.positionals.isEmpty && command.program.isEmpty
            && command.options.allSatisfy { $0.name == "--json" }
    }

    static func run(_ command: ParsedCommand, _ console: Console) -> Int32 {
        let files = ExperimentFiles.standard
        let experiments = files.names.map { (name: $0, title: files.title(of: $0)) }
        guard !command.hasOption("--json") else {
            let rows = experiments.map { ["name": .string($0), "title": .string($1)] as JSONValue }
            console.print(["experiments": .array(rows)] as JSONValue)
            return ExitCode.success
        }
        var table = ReportTable(indent: 2)
        for (name, title) in experiments { table.addRow([.plain(name), .dim(title)]) }
        let own = ProjectFile.fileName
        let project = Files.exists(own) ? "Run this project's: atoll run \(own)\n" : ""
        console.print(
            "Experiments:\n" + table.rendered(console.style) + "\n" + project + """
                Run one:            atoll run lose-a-region
                Test your program:  atoll run -- npm test
                Test your service:  atoll run --probe http://localhost:8080/ -- npm start

                """
        )
        return ExitCode.success
    }
}
