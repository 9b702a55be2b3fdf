import Agent
import Fleet
import Glibc
import HTTP
import Jobs
import Laboratory
import Locksmith
import Manifests
import NodeHost
import Porter
import Service
import Shell
import Snapshots
import Terminal
import Topology

/// The one binary: commands for people and programs, and the processes of a cluster.
@main enum Atoll {
    static let version = "0.1.0"

    static func main() {
        Inheritance.openStandardStreams()
        exit(Console().exitCode(after: self.run(Inheritance.words)))
    }

    private static func run(_ words: [String]) -> Int32 {
        let console = Console()
        let commands =
            CommandCatalog.all + AgentCommand.all + ManifestCommands.all + PorterCommands.all
            + LocksmithCommands.all
            + LaboratoryCommands.all
        do throws(UsageError) {
            switch try ArgumentParser(commands: commands).parse(words) {
            case .help(let path):
                let help = HelpText(commands: commands, style: console.style)
                console.print(try help.text(for: path))
                return ExitCode.done
            case .run(let command):
                return try self.run(command, console)
            }
        } catch {
            console.error(error.message, hint: error.hint)
            return ExitCode.notUnderstood
        }
    }

    private static func run(
        _ command: ParsedCommand,
        _ console: Console
    ) throws(UsageError) -> Int32 {
        switch command.spec.name {
        case "node": return try NodeCommand.run(command, console)
        case "gateway": return try GatewayCommand.run(command, console)
        case "dax-node": return try DaxNodeCommand.run(command, console)
        case "topology check":
            return self.show(TopologyCommand.check(command.positionals[0]), console)
        case "topology show":
            let name = command.positional(0) ?? UpCommand.defaultTopology
            let isJSON = command.has("--json")
            return self.show(TopologyCommand.show(name, asJSON: isJSON), console)
        case "version":
            var json = Program.own.json
            json["version"] = .string(self.version)
            let text = "atoll \(self.version), \(Program.own.text)"
            console.print((command.has("--json") ? json.pretty() : text) + "\n")
            return ExitCode.done
        case "operations":
            console.print(self.operations(asMarkdown: command.has("--markdown")))
            return ExitCode.done
        default:
            let code = try LaboratoryCommands.run(command, console, version: self.version)
            if let code { return code }
            if let code = JobCommand.run(command) { return code }
            if let code = AgentCommand.run(command, console) { return code }
            if let code = TopCommand.run(command, console) { return code }
            if let code = PorterCommands.run(command, console) { return code }
            if let code = LocksmithCommands.run(command, console) { return code }
            if let code = try ManifestCommands.run(command, console) { return code }
            if let code = SQLCommand.run(command, console) { return code }
            if let code = SnapshotCommands.run(command, console, .stores) { return code }
            guard let code = FleetCommands.run(command, console, .stores) else {
                preconditionFailure("\(command.spec.name) is in the catalog and not in the program")
            }
            return code
        }
    }

    /// The table of operations, for people or for the documentation.
    private static func operations(asMarkdown: Bool) -> String {
        if asMarkdown { return Registry.markdown }
        func line(_ name: String, _ here: String, _ note: String) -> String {
            name + String(repeating: " ", count: 38 - name.count) + here
                + String(repeating: " ", count: 8 - here.count) + note + "\n"
        }
        return Registry.areas.map { area in
            area.present.map { line($0.name, $0.isPartial ? "partly" : "yes", $0.note) }.joined()
                + area.absent.map { line($0, "no", area.name) }.joined()
        }.joined()
    }

    private static func show(
        _ result: (output: String, exitCode: Int32),
        _ console: Console
    ) -> Int32 {
        console.print(result.output)
        return result.exitCode
    }
}

extension DataReader {
    /// Reads the stores of this program's nodes.
    static let stores = DataReader(
        charter: { StoppedNode.charter(in: $0) },
        catalog: { (directory, keysFile) throws(ClusterError) in
            do throws(NodeHostError) {
                let found = try StoppedNode.catalog(in: directory, keysFile: keysFile)
                return (
                    found.version,
                    found.tables.map {
                        Table(name: $0.name, regions: $0.regions, isStrong: $0.isStrong)
                    }
                )
            } catch {
                throw ClusterError(error.description, hint: "")
            }
        }
    )
}

extension ParsedCommand {
    /// The value of an option that the command cannot do without.
    func required(_ name: String) throws(UsageError) -> String {
        guard let value = self.value(name) else {
            throw UsageError(
                "\"atoll \(self.spec.name)\" needs \(name)",
                hint: "Usage: \(self.spec.usage)"
            )
        }
        return value
    }

    /// `--port-offset`, or zero.
    func portOffset() throws(UsageError) -> Int {
        guard let text = self.value("--port-offset") else { return 0 }
        guard let offset = Int(text) else {
            throw UsageError(
                "--port-offset \(text) is not a number",
                hint: "For example: --port-offset 1000"
            )
        }
        return offset
    }
}
