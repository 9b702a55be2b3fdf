import ClusterFiles
import CommandKit
import Demos
import Experiments
import JSON
import RequestFaults
import Topology

/// What the program tells of itself.
enum OwnCommands {
    static let all = CommandSpec.all(
        in: """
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

            \(AgreeCommand.specification)
            """
    )

    static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        switch command.spec.name {
        case "version": console.print(self.version(asJSON: command.has("--json")))
        case "operations":
            let isPage = command.has("--markdown")
            console.print(isPage ? OperationsReference.markdown : OperationsReference.text)
        case "completion": console.print(try Completion.script(for: command.positionals[0]))
        case "agree": return try AgreeCommand.run(command, console)
        case "complete":
            let completion = Completion(commands: Atoll.commands, values: self.values)
            let found = completion.candidates(for: command.program)
            console.print(found.map { "\($0.word)\t\($0.help)\n" }.joined())
        default: console.print(ManualPage.text(of: Atoll.commands, version: Atoll.version))
        }
        return ExitCode.done
    }

    private static func version(asJSON: Bool) -> String {
        var json = Program.own.json
        json["version"] = .string(Atoll.version)
        json["features"] = .array(Program.own.features.map { .string($0) })
        json["isOptimized"] = .bool(OwnBuild.isOptimized)
        return (asJSON ? json.pretty() : "atoll \(Atoll.version), \(Program.own.text)") + "\n"
    }

    /// From files alone: a frozen cluster must not freeze a shell.
    private static func values(of placeholder: String, after words: [String]) -> [String] {
        switch placeholder {
        case "EFFECT": return RequestEffect.names
        case "SHELL": return ["bash", "fish", "zsh"]
        case "EXPERIMENT": return ExperimentCommands.names
        case "DEMO": return Demo.all.map(\.name)
        case "TOPOLOGY": return TopologyFiles.standard.names
        case "REGION", "NODE", "TARGET", "A", "B":
            let name = words.drop { $0 != "--cluster" }.dropFirst().first
            guard let cluster = try? ClusterDirectory.running(named: name) else { return [] }
            return (placeholder == "NODE" ? [] : cluster.regions.map(\.name))
                + (placeholder == "REGION" ? [] : cluster.nodes.map(\.name))
        default: return []
        }
    }
}
