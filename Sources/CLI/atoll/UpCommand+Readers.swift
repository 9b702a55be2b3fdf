import ClusterCommands
import CommandKit
import Demos
public import Experiments
public import Supervisor

extension ProjectFile: StartupProject {}

extension UpCommand {
    /// Gives the supervisor the readers of project files, faults and demos, which are above it.
    init(command: ParsedCommand, console: Console) {
        self.init(
            command: command,
            console: console,
            projects: ProjectFile.self,
            plugins: SupervisorPlugins(
                parseFault: CommandCatalog.parseFault,
                addDemoRoutes: DemoRoutes.add
            )
        )
    }
}
