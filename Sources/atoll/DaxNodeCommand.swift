import CacheHost
import Fleet

/// `atoll dax-node`: one node of a cache, until it is told to stop.
enum DaxNodeCommand {
    static func run(_ command: ParsedCommand, _ console: Console) throws(UsageError) -> Int32 {
        guard let place = Int(try command.required("--place")) else {
            throw UsageError("--place takes a number", hint: "For example: --place 0")
        }
        do throws(CacheHostError) {
            try CacheProcess.run(
                file: command.positionals[0],
                place: place,
                diesWithParent: command.has("--die-with-parent")
            )
            return ExitCode.done
        } catch {
            console.error(
                error.message,
                hint: "A topology with dax: {nodes: 3} has \"atoll up\" do this."
            )
            return ExitCode.failed
        }
    }
}
