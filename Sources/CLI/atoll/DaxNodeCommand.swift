import CommandKit
import DaxHost

/// `atoll dax-node`: runs one DAX node until it is stopped.
enum DaxNodeCommand {
    static let all = CommandSpec.parse(
        """
        (dax-node): run one node of a DAX cluster ("atoll up" starts these)
        FILE: the cluster's nodes, ports and TTLs, as JSON
        --place N: index of the node to run (required)
        --die-with-parent: exit when standard input closes
        $ atoll dax-node cache.json --place 0 # one node by hand
        """
    )

    static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        guard let index = Int(try command.requiredOption("--place")) else {
            throw UsageError("--place takes a number", hint: "For example: --place 0")
        }
        do throws(DaxHostError) {
            try DaxServerProcess.run(
                file: command.positionals[0],
                index: index,
                diesWithParent: command.hasOption("--die-with-parent")
            )
            return ExitCode.success
        } catch {
            throw ClusterError(
                error.message,
                hint: "\"atoll up\" starts DAX nodes if the topology has dax: {nodes: 3}."
            )
        }
    }
}
