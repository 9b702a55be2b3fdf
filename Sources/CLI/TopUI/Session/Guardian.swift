import CommandKit
import EventLoop
import Glibc

/// A small process that outlives the view and gives back the terminal when the view could not: it
/// crashed, or was killed.
enum Guardian {
    static let command = "terminal-guardian"
    private static let shellMilliseconds: Int32 = 300

    /// Starts one that watches this process; it is to be killed once the terminal is given back.
    static func start(_ modes: TerminalModes, on loop: EventLoop) -> ChildProcess? {
        // Without one the view still works.
        try? loop.spawn(.init("/proc/self/exe", [self.command, "--modes", modes.text])) { _, _ in }
    }

    /// What the process does: its standard input ends with the view's process.
    static func run(_ command: ParsedCommand) -> Int32 {
        guard let modes = command.value("--modes").flatMap({ TerminalModes(text: $0) }) else {
            return ExitCode.notUnderstood
        }
        for number in [SIGHUP, SIGINT, SIGTERM, SIGTTOU, SIGPIPE] { _ = signal(number, SIG_IGN) }
        var byte: UInt8 = 0
        while read(STDIN_FILENO, &byte, 1) > 0 || errno == EINTR {}
        Files.write(Array(TerminalModes.leaveText.utf8), to: STDOUT_FILENO)
        // Most shells set modes of their own as soon as they see the view's end. Whoever sets
        // others at the same moment spoils them, so the shell goes first.
        _ = poll(nil, 0, Self.shellMilliseconds)
        modes.leaveIfEntered(STDOUT_FILENO)
        return ExitCode.done
    }
}
