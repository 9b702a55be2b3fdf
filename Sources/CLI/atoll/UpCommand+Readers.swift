import ClusterCommands
import CommandKit
public import Experiments
public import Supervisor

extension ProjectFile: StartupProject {}

extension UpCommand {
    /// Gives the supervisor the readers of project files and of `atoll fault`, which are above it.
    init(command: ParsedCommand, console: Console) {
        self.init(
            command: command,
            console: console,
            projects: ProjectFile.self,
            parseFault: CommandCatalog.parseFault
        )
    }
}
