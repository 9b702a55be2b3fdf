import ClusterCommands
import CommandKit
import Supervisor

extension UpCommand {
    /// Gives the supervisor the parser of `atoll fault`, which is in a layer above it.
    init(command: ParsedCommand, console: Console) {
        self.init(command: command, console: console, parseFault: CommandCatalog.parseFault)
    }
}
