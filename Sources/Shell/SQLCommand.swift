public import CommandKit
import Glibc
import PartiQL

/// `atoll sql`: PartiQL by hand, from a file or from another program.
public enum SQLCommand {
    public static let all = CommandSpec.all(
        in: """
            sql: ask tables in PartiQL, one region or all at once
            [STATEMENT]: done, and that was it (default: a prompt, or what a pipe brings)
            --region REGION: whom to ask (default: the first)
            --file FILE: statements and commands, a semicolon between two
            --watch DURATION: repeat a SELECT every so often, such as 1s
            --json: items as JSON, one a line
            \(CommonOptions.cluster)
            $ atoll sql # a prompt with history and completion; \\? lists its commands
            $ atoll sql "SELECT * FROM music WHERE artist = 'Nina Simone'" # one question
            $ atoll sql "\\regions SELECT * FROM music" # every region's answer, side by side
            $ atoll sql --file seed.sql --region eu-west-1 # what a file says
            """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        // Commands run on the main thread, which belongs to the main actor.
        try MainActor.assumeIsolated {
            try self.converse(command, console) ? ExitCode.done : ExitCode.failed
        }
    }

    @MainActor private static func converse(
        _ command: ParsedCommand,
        _ console: Console
    ) throws(ClusterError) -> Bool {
        let cluster = try ClusterDirectory.running(named: command.value("--cluster"))
        let session = Session(cluster, region: cluster.regions.first?.name ?? "", console)
        session.isJSON = command.has("--json")
        if let name = command.value("--region") {
            guard try session.switchRegion(to: name) == .done else { return false }
        }
        var steps = try self.steps(command)
        if let time = command.value("--watch") {
            guard let question = try steps?.next(), try steps?.next() == nil else {
                throw ClusterError(
                    "--watch repeats one question",
                    hint: "For example: atoll sql --watch 1s \"SELECT * FROM music\""
                )
            }
            return try session.repeating(question, every: time) == .done
        }
        if steps != nil { return try self.performAll(&steps!, session) }
        try Prompt(session).converse()
        return true
    }

    /// What is to be done; nil when somebody is there to say it.
    private static func steps(_ command: ParsedCommand) throws(ClusterError) -> StepReader? {
        if let statement = command.positional(0) {
            guard !command.has("--file") else {
                throw ClusterError(
                    "a statement or --file, not both",
                    hint: "Nothing was done. Ask for one after the other."
                )
            }
            return StepReader(Array(statement.utf8))
        }
        if let path = command.value("--file") {
            let file = open(path, O_RDONLY | O_CLOEXEC)
            guard file >= 0 else {
                throw ClusterError(
                    "\(path): \(String(cString: strerror(errno)))",
                    hint: "--file takes a file of statements."
                )
            }
            return StepReader(reading: file)
        }
        return isatty(STDIN_FILENO) == 0 ? StepReader(reading: STDIN_FILENO) : nil
    }

    /// Carries out one step after the other, up to the first that is refused.
    @MainActor private static func performAll(
        _ steps: inout StepReader,
        _ session: Session
    ) throws(ClusterError) -> Bool {
        var done = 0
        while let step = try steps.next() {
            guard !Session.isFarewell(step) else { return true }
            let outcome = try session.perform(step)
            // What Ctrl-C has ended, such as a watch, ends all.
            guard !Interrupt.hasCome else { return false }
            guard outcome != .done else {
                done += 1
                continue
            }
            let name = ItemText.echo(step.trimmed.prefix { !$0.isNewline }.prefix(60))
            if done > 0 {
                session.console.error(
                    "this was statement \(done + 1): \(name)",
                    hint: "\(done == 1 ? "The one" : "The \(done)") before it "
                        + "\(done == 1 ? "is" : "are") done; what follows it was not begun."
                )
            }
            return false
        }
        return true
    }
}
