import ClusterFiles
import CommandKit
import Experiments
import JSON
import LabCommands
import Primitives
import RequestFaults
import Topology

/// The commands that describe Atoll itself: its version, operations, completions and manual.
enum VersionAndHelpCommands {
    static let all = CommandSpec.parse(
        """
        version: print the version, the build, and the supported data formats
        \(CommonOptions.json)
        $ atoll version # print the version

        operations: list the DynamoDB and DAX operations and whether Atoll supports them
        (--markdown): print the manual's page of operations
        $ atoll operations # name, support and notes

        completion: print a shell completion script
        SHELL: bash, zsh or fish
        $ atoll completion bash # in ~/.bashrc: source <(atoll completion bash)
        $ atoll completion fish # into ~/.config/fish/completions/atoll.fish

        (complete): print the completions of the last word
        -- WORDS: the command line so far
        $ atoll complete -- fault k # kill

        (manual): print the manual page
        $ atoll manual # for man -l -
        """
    )

    static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        switch command.spec.name {
        case "version": console.print(self.formatVersion(asJSON: command.hasOption("--json")))
        case "operations":
            let isPage = command.hasOption("--markdown")
            console.print(isPage ? OperationsReference.markdown : OperationsReference.text)
        case "completion": console.print(try ShellCompletion.script(for: command.positionals[0]))
        case "complete":
            let completion = ShellCompletion(
                commands: Atoll.commands,
                values: self.completionValues
            )
            let found = completion.candidates(for: command.program)
            console.print(found.map { "\($0.word)\t\($0.help)\n" }.joined())
        default: console.print(ManualPage.render(commands: Atoll.commands, version: Atoll.version))
        }
        return ExitCode.success
    }

    private static func formatVersion(asJSON: Bool) -> String {
        var json = AtollBinary.own.json
        json["version"] = .string(Atoll.version)
        // Without this, the last release's supervisor refuses to upgrade an immediate cluster.
        json["features"] = ["immediate"]
        json["isOptimized"] = .bool(BuildConfiguration.isOptimized)
        return (asJSON ? json.prettyPrinted() : "atoll \(Atoll.version), \(AtollBinary.own.text)")
            + "\n"
    }

    /// Lists a placeholder's values from files only, so that a frozen cluster cannot hang a shell.
    private static func completionValues(of placeholder: String, after arguments: [String])
        -> [String]
    {
        switch placeholder {
        case "EFFECT": return RequestFaultEffect.names
        case "SHELL": return ["bash", "fish", "zsh"]
        case "EXPERIMENT": return ExperimentCommands.names
        case "DEMO": return DemoCommand.names
        case "SOURCE": return PlayCommand.names
        case "EXAMPLE": return ExampleCommand.names
        case "TOPOLOGY": return TopologyFiles.standard.names
        case "REGION", "NODE", "TARGET", "A", "B":
            let name = arguments.drop { $0 != "--cluster" }.dropFirst().first
            guard let cluster = try? ClusterDirectory.runningCluster(named: name) else { return [] }
            return (placeholder == "NODE" ? [] : cluster.regions.map(\.name))
                + (placeholder == "REGION" ? [] : cluster.nodes.map(\.name))
        default: return []
        }
    }
}
