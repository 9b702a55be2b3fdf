public import CommandKit
public import EventLoop
import Glibc
import TemporaryClusters
public import Topology

/// A command that a run started, with everything that it starts itself.
@MainLoop public final class RunProgram {
    /// How a process ended.
    public enum End: Equatable, Sendable {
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
    /// Ends its group when this process is killed; nil once nobody is left of the group.
    private var keeper: ChildProcess?
    private var timer: LoopTimer?
    private var isAnyoneLeft = true

    private final class Ending {
        var end: End?
        var wasAsked = false

        func note(_ end: End) {
            // Most programs make nothing of being asked to end, and shells tell that by a number.
            let isMute = [.signal(SIGTERM), .status(Int64(128 + SIGTERM))].contains(end)
            self.end = self.end ?? (self.wasAsked && isMute ? .stopped : end)
        }
    }

    /// Starts a program with its arguments, or one line of a shell.
    public init(
        _ words: [String],
        isLine: Bool,
        in directory: String,
        _ environment: ClientEnvironment,
        output: Int32? = nil,
        on loop: EventLoop
    ) throws(ClusterError) {
        let path = environment["PATH"] ?? ""
        let words = isLine ? ["/bin/sh", "-c", Self.script(words[0], path, directory)] : words
        guard Files.isProgram(words[0], searchPath: path, directory: directory) else {
            throw ClusterError(
                "cannot start \(words[0]): there is no such program",
                hint: "Name a program on the PATH, or a file: -- ./test.sh"
            )
        }
        var command = ChildProcess.Command(words[0], Array(words.dropFirst()))
        command.environment = environment.lines
        command.directory = directory
        command.output = output
        do throws(LoopError) {
            self.process = try loop.spawn(command) { [ending] status, signal in
                ending.note(signal == 0 ? .status(status) : .signal(signal))
            }
        } catch {
            throw ClusterError(
                "cannot start \(words[0]): \(error.description)",
                hint: "Name a program on the PATH, or a file: -- ./test.sh"
            )
        }
        self.loop = loop
        // Its input ends with this process, however that comes about.
        let script = """
            exec >/dev/null 2>&1
            read nothing
            kill -TERM -\(self.process.pid) || exit
            for second in 1 2 3 4 5; do sleep 1; kill -0 -\(self.process.pid) || exit; done
            kill -KILL -\(self.process.pid)
            """
        self.keeper = try? loop.spawn(ChildProcess.Command("/bin/sh", ["-c", script])) { _, _ in }
        self.timer = loop.timer(afterNanoseconds: 0, everyNanoseconds: 100_000_000) { self.look() }
    }

    /// A shell that is asked to end does so at once, and nobody would hear what its command says:
    /// so it gives way to a single program, and waits for whatever else it has begun.
    private static func script(_ line: String, _ path: String, _ directory: String) -> String {
        let first = String(line.prefix { !$0.isWhitespace })
        let isSingle = !line.contains { ";&|\n".contains($0) } && !first.contains("=")
        return isSingle && Files.isProgram(first, searchPath: path, directory: directory)
            ? "exec \(line)" : "trap 'exit $?' INT TERM; \(line)"
    }

    /// Nil while it runs.
    var end: End? { self.ending.end }

    /// It was still at work when it was asked to end.
    var wasAsked: Bool { self.ending.wasAsked }

    public func ended() async -> End {
        while true {
            if let end = self.end { return end }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    /// The number of a group that is empty may soon be another one's.
    private func look() {
        guard self.end != nil, Glibc.kill(-self.process.pid, 0) != 0 else { return }
        self.forget()
    }

    private func forget() {
        self.isAnyoneLeft = false
        try? self.keeper?.kill(SIGKILL)
        self.timer?.cancel()
        (self.keeper, self.timer) = (nil, nil)
    }

    /// To all that it has started, too: it leads a session of its own.
    private func send(_ signal: Int32) {
        self.look()
        if self.end == nil { self.ending.wasAsked = true }
        if self.isAnyoneLeft { Glibc.kill(-self.process.pid, signal) }
    }

    /// Ends it and its children at once.
    func kill() { self.send(SIGKILL) }

    /// Asks it and its children to end as Ctrl-C does, so that they say what they know.
    func interrupt() async {
        guard self.end == nil else { return }
        self.send(SIGINT)
        let deadline = self.loop.now + 3_000_000_000
        while self.end == nil, self.loop.now < deadline { await self.loop.sleep(milliseconds: 20) }
    }

    /// Asks it and its children to end, also those that outlived it, and insists after ten seconds.
    ///
    /// What it makes of that counts: it may look once more whether all is as it should be.
    ///
    /// - Returns: false when it had to be killed, and has not said all.
    @discardableResult public func stop() async -> Bool {
        self.send(SIGTERM)
        let deadline = self.loop.now + 10_000_000_000
        while self.isAnyoneLeft, self.loop.now < deadline {
            await self.loop.sleep(milliseconds: 20)
            self.look()
        }
        self.send(SIGKILL)
        self.forget()
        guard self.end == nil else { return true }
        self.ending.end = .stopped
        return false
    }
}
