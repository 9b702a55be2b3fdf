import EventLoop
import Fleet
import Glibc
import Topology

/// A command that a run started, with everything that it starts itself.
@FleetLoop final class RunProgram {
    /// How a process ended.
    enum End: Equatable, Sendable {
        case status(Int64)
        case signal(Int32)
        /// The run stopped it.
        case stopped

        var text: String {
            switch self {
            case .status(let status): "exit \(status)"
            case .signal(let number): "killed by signal \(number)"
            case .stopped: "stopped when all was over"
            }
        }
    }

    private let loop: EventLoop
    private let process: ChildProcess
    private let ending = Ending()

    private final class Ending {
        var end: End?
    }

    /// Starts a program with its arguments, or one line of a shell.
    init(
        _ words: [String],
        isLine: Bool,
        in directory: String,
        _ environment: ClientEnvironment,
        output: Int32? = nil,
        on loop: EventLoop
    ) throws(ClusterError) {
        let words = isLine ? ["/bin/sh", "-c"] + words : words
        guard Self.isThere(words[0], environment["PATH"] ?? "", directory) else {
            throw ClusterError(
                "cannot start \(words[0]): there is no such program",
                hint: "Name one on the PATH, or a file: -- ./test.sh"
            )
        }
        var command = ChildProcess.Command(words[0], Array(words.dropFirst()))
        command.endWithParent(signal: "TERM")
        command.environment = environment.lines
        command.directory = directory
        command.output = output
        do throws(LoopError) {
            self.process = try loop.spawn(command) { [ending] status, signal in
                ending.end = ending.end ?? (signal == 0 ? .status(status) : .signal(signal))
            }
        } catch {
            throw ClusterError(
                "cannot start \(words[0]): \(error.description)",
                hint: "Name a program on the PATH, or a file: -- ./test.sh"
            )
        }
        self.loop = loop
    }

    private static func isThere(_ word: String, _ path: String, _ directory: String) -> Bool {
        if word.contains("/") {
            return access(word.hasPrefix("/") ? word : "\(directory)/\(word)", X_OK) == 0
        }
        return path.split(separator: ":").contains { access("\($0)/\(word)", X_OK) == 0 }
    }

    /// Nil while it runs.
    var end: End? { self.ending.end }

    func ended() async -> End {
        while true {
            if let end = self.end { return end }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    /// Ends it and its children at once.
    func kill() {
        guard self.end == nil else { return }
        Glibc.kill(-self.process.pid, SIGKILL)
    }

    /// Asks it and its children to end as Ctrl-C does, so that they say what they know.
    func interrupt() async {
        guard self.end == nil else { return }
        Glibc.kill(-self.process.pid, SIGINT)
        let deadline = self.loop.now + 3_000_000_000
        while self.end == nil, self.loop.now < deadline { await self.loop.sleep(milliseconds: 20) }
    }

    /// Asks it and its children to end, and insists after ten seconds.
    ///
    /// What it makes of that counts: it may look at once more whether all is as it should be.
    ///
    /// - Returns: false when it had to be killed, and has not said all.
    @discardableResult func stop() async -> Bool {
        guard self.end == nil else { return true }
        // It leads a session of its own.
        Glibc.kill(-self.process.pid, SIGTERM)
        let deadline = self.loop.now + 10_000_000_000
        while Glibc.kill(-self.process.pid, 0) == 0, self.loop.now < deadline {
            await self.loop.sleep(milliseconds: 20)
        }
        Glibc.kill(-self.process.pid, SIGKILL)
        let hasEnded = self.end != nil
        // Most programs make nothing of it, and shells tell that by a number.
        if [nil, .signal(SIGTERM), .status(Int64(128 + SIGTERM))].contains(self.end) {
            self.ending.end = .stopped
        }
        return hasEnded
    }
}
