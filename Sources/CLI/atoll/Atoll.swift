import Agent
import ClusterCommands
import ClusterFiles
import CommandKit
import DataCommands
import Experiments
import Functions
import LabCommands
import NodeHost
import OperatingSystem
import SQLShell
import Services
import Supervisor
import TableJobs

/// The single binary, which provides the CLI and all processes of a cluster.
@main enum Atoll {
    static let version = "0.1.0"

    private typealias CommandHandler = (ParsedCommand, Console) throws -> Int32
    private typealias Handlers = [(commands: [CommandSpec], run: CommandHandler)]

    /// Every command, with the function that executes it.
    private static var handlers: Handlers {
        [
            (
                CommandCatalog.all,
                { command, console in
                    guard command.spec.name == "up" else {
                        return try SupervisorCommands.run(command, console)
                    }
                    try UpCommand.checkSnapshotOptions(of: command)
                    let start = try SnapshotCommands.installSnapshotIfRequested(
                        command,
                        console,
                        .stores
                    )
                    return try UpCommand(command: start, console: console).run(.stores)
                }
            ),
            (DynamoDBLocalCommand.all, DynamoDBLocalCommand.run),
            (StandInCommand.all, StandInCommand.run),
            (TopCommand.all, TopCommand.run),
            (SQLCommand.all, SQLCommand.run),
            (ExperimentCommands.all, { try ExperimentCommands.run($0, $1, version: self.version) }),
            (InitCommand.all, InitCommand.run),
            (ExploreCommand.all, ExploreCommand.run),
            (CostCommand.all, CostCommand.run),
            (CampaignCommand.all, CampaignCommand.run),
            (DemoCommand.all, DemoCommand.run),
            (PlayCommand.all, PlayCommand.run),
            (ExampleCommand.all, ExampleCommand.run),
            (TablesCommand.all, TablesCommand.run),
            (SimCommand.all, SimCommand.run),
            (ReplayCommand.all, ReplayCommand.run),
            (HistoryCheckCommand.all, HistoryCheckCommand.run),
            (SnapshotCommands.all, { try SnapshotCommands.run($0, $1, .stores) }),
            (DataTransferCommands.all, DataTransferCommands.run),
            (AccessControlCommands.all, AccessControlCommands.run),
            (ManifestCommands.all, ManifestCommands.run),
            (AgentCommand.all, { command, _ in try AgentCommand.run(command) }),
            (VersionAndHelpCommands.all, VersionAndHelpCommands.run),
            (NodeCommand.all, NodeCommand.run),
            (GatewayCommand.all, GatewayCommand.run),
            (DaxNodeCommand.all, DaxNodeCommand.run),
            (JobCommand.all, { command, _ in JobCommand.run(command) }),
        ]
    }

    static var commands: [CommandSpec] { self.handlers.flatMap(\.commands) }

    /// Spares a cluster's processes the parsing of all descriptions, which takes 10 ms each.
    private static func selectHandlers(for arguments: [String]) -> Handlers {
        switch Array(arguments.prefix(2)) {
        case ["node", "--topology"]: [(NodeCommand.all, NodeCommand.run)]
        case ["gateway", "--topology"]: [(GatewayCommand.all, GatewayCommand.run)]
        default: self.handlers
        }
    }

    static func main() {
        InheritedProcessState.openStandardStreams()
        self.setDefaultHomeDirectory()
        let console = Console()
        exit(console.finalExitCode(for: self.run(InheritedProcessState.arguments, console)))
    }

    /// An installed program has its topologies and experiments in `../share/atoll`.
    private static func setDefaultHomeDirectory() {
        guard let binary = CurrentProcess.executablePath else { return }
        let home = Files.parentDirectory(of: binary) + "/../share/atoll"
        if Files.isDirectory(home) { setenv("ATOLL_HOME", Files.resolvingSymlinks(home), 0) }
    }

    /// Runs a command line, converting all errors to messages and exit statuses.
    private static func run(_ arguments: [String], _ console: Console) -> Int32 {
        if arguments.first == ProcessTreeGuard.command {
            return ProcessTreeGuard.run(Array(arguments.dropFirst()))
        }
        if arguments.first == FunctionHost.command {
            return FunctionHost.run(Array(arguments.dropFirst()))
        }
        if arguments.first == ProgramSupervisor.command {
            return ProgramSupervisor.run(Array(arguments.dropFirst()))
        }
        if arguments.first == SkippedRun.command {
            return SkippedRun.run(Array(arguments.dropFirst()), console)
        }
        do {
            let handlers = self.selectHandlers(for: arguments)
            let commands = handlers.flatMap(\.commands)
            let help = HelpText(commands: commands, style: console.style)
            let parser = ArgumentParser(commands: commands)
            switch try parser.parse(
                DynamoDBLocalCommand.normalizeFlags(CampaignCommand.normalizeFlags(arguments))
            ) {
            case .help(let path): console.print(try help.render(for: path))
            case .manual(let path): console.print(try help.render(for: path, isFull: true))
            case .run(let command):
                try FrozenClockCheck.run(before: command.spec.name)
                ClusterLocator.locateCluster(command, console)
                let handler = handlers.first {
                    $0.commands.contains { $0.path == command.spec.path }
                }
                return try handler!.run(command, console)
            }
            return ExitCode.success
        } catch let error as UsageError {
            console.printError(error.message, hint: error.hint)
            return ExitCode.usageError
        } catch let error as ClusterError {
            // An empty message means a closed pipe, as with `| head`, which needs no report.
            if !error.message.isEmpty { console.printError(error.message, hint: error.hint) }
            return ExitCode.failed
        } catch {
            preconditionFailure("a command throws \(error)")
        }
    }
}

extension OfflineNodeReader {
    /// Reads the stores of this program's nodes.
    static let stores = OfflineNodeReader(
        membership: { OfflineNodeData.readMembership(in: $0) },
        catalog: { (directory, keysFile) throws(ClusterError) in
            do throws(NodeHostError) {
                let found = try OfflineNodeData.readCatalog(in: directory, keysFile: keysFile)
                return (
                    found.version,
                    found.tables.map {
                        Table(name: $0.name, regions: $0.regions, isStrong: $0.isStrong)
                    }
                )
            } catch {
                throw ClusterError(error.description, hint: "")
            }
        },
        migrate: { directory, topology throws(ClusterError) in
            try DataMigration.run(in: directory, requested: topology)
            try RebootRecovery.run(in: directory, archiveEnds: OfflineArchive.logEnds)
        },
        repair: DataRepair.run
    )
}

extension ParsedCommand {
    /// Returns the value of a required option.
    func requiredOption(_ name: String) throws(UsageError) -> String {
        guard let value = self.optionValue(name) else {
            throw UsageError(
                "\"atoll \(self.spec.name)\" needs \(name)",
                hint: "Usage: \(self.spec.usage)"
            )
        }
        return value
    }

    /// `--port-offset`, or zero.
    func parsePortOffset() throws(UsageError) -> Int {
        guard let text = self.optionValue("--port-offset") else { return 0 }
        guard let offset = Int(text), (-65_535...65_535).contains(offset) else {
            throw UsageError(
                "--port-offset \(text) is not a number from -65535 to 65535",
                hint: "For example: --port-offset 1000"
            )
        }
        return offset
    }
}
