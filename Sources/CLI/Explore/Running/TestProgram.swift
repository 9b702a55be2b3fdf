import CommandKit
import EventLoop
import Glibc
import JSON
import Topology
import UserText

/// The user's command as a child process.
///
/// If it is pytest, the plugin reports its tests to ``path`` and then runs those that it is sent.
/// `scripts/python/pytest_atoll/worker.py` is the other side of that protocol.
@MainLoop final class TestProgram {
    enum Event: Sendable {
        case collected(Collection)
        /// The test waits before its first request of the program, and can be forked.
        case paused
        case finished(Message)
        case exited(status: Int32)
        case timedOut
    }

    struct Collection: Sendable {
        var tests: [String] = []
        /// The tests that use the `atoll` fixture.
        var unsupported: [String] = []
        /// The number of files that pytest could not collect.
        var brokenFiles = 0
    }

    /// What the plugin is to do next; an empty order resumes a paused test, or else ends pytest.
    struct Order: Codable, Sendable {
        var test: String?
        /// Pauses the test at the first request from code of this level, if forking is safe there.
        var pausesAtLevel: Int?
        /// Keeps session fixtures for the next test, unless they use DynamoDB.
        var keepsSession = false
        /// Runs the rest of the paused test in a copy of the process.
        var forks = false
    }

    /// The plugin's message; the response to all but a phase is an ``Order``.
    struct Message: Codable, Sendable {
        /// Nil for a plugin that takes a list of tests in place of an order.
        var `protocol`: Int?
        var brokenFiles: Int?
        var isPaused: Bool?
        var calls: [ProgramCall]?
        var log: String?
        var tests: [String]?
        var unsupported: [String]?
        var phase: Phase?
        var failure: Run.Failure?
        var isSkipped: Bool?
    }

    /// The secret path of the protocol at the proxy.
    let path = "/explore/\(UInt64.random(in: 0...UInt64.max))"
    private let loop: EventLoop
    private let log: String
    private var process: ChildProcess?
    private var events: [Event] = []
    private var onEvent: (() -> Void)?
    private var onOrder: CheckedContinuation<Order, Never>?
    private var takesOrders = false

    init(log: String, on loop: EventLoop) { (self.log, self.loop) = (log, loop) }

    var isRunning: Bool { self.process != nil }

    /// Whether every thread of the command and of its descendants is sleeping.
    var isIdle: Bool {
        var pids = self.process.map { ["\($0.pid)"] } ?? []
        while let pid = pids.popLast() {
            for thread in Files.names(in: "/proc/\(pid)/task") {
                let folder = "/proc/\(pid)/task/\(thread)"
                let status = ((try? Files.read(folder + "/stat")) ?? []).split(
                    separator: UInt8(ascii: ")")
                ).last
                if status?.dropFirst().first.map("RD".utf8.contains) == true { return false }
                pids += ((try? Files.read(folder + "/children")) ?? []).split(separator: 0x20).map {
                    String(decoding: $0, as: UTF8.self)
                }
            }
        }
        return true
    }

    /// The end of what the command has printed.
    var output: String { String(decoding: Files.tail(self.log, limit: 256 << 10), as: UTF8.self) }

    func start(_ words: [String], _ environment: ClientEnvironment) throws(ClusterError) {
        let output = open(self.log, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0o600)
        let input = open("/dev/null", O_RDONLY | O_CLOEXEC)
        defer { for file in [input, output] { close(file) } }
        var command = ChildProcess.Command(words[0], Array(words.dropFirst()), output: output)
        (command.environment, command.input) = (environment.lines, input)
        command.endWithParent(signal: "KILL")
        self.events = []
        do throws(LoopError) {
            self.process = try self.loop.spawn(command) { status, signal in
                // The command leads a process group, in which it may have left children.
                if let pid = self.process.take()?.pid { _ = kill(-pid, SIGKILL) }
                self.onOrder.take()?.resume(returning: Order())
                self.post(.exited(status: signal == 0 ? Int32(status) : 128 + signal))
            }
        } catch {
            throw ClusterError(error)
        }
    }

    /// Kills the command with everything that it has started; an ``Event/exited(status:)`` follows.
    func terminate() { self.process?.killWithDescendants() }

    /// Lets pytest exit by itself if it is waiting, and otherwise kills the command.
    func stop() async {
        // A paused test ends first.
        while let onOrder = self.onOrder.take() {
            onOrder.resume(returning: Order())
            _ = await self.nextEvent(timeout: 3_000_000_000)
        }
        self.terminate()
        while self.isRunning { _ = await self.nextEvent(timeout: 1_000_000_000) }
    }

    func send(_ order: Order) { self.onOrder.take()?.resume(returning: order) }

    func nextEvent(timeout: UInt64) async -> Event {
        if self.events.isEmpty {
            let timer = self.loop.timer(afterNanoseconds: timeout) { self.post(.timedOut) }
            await withCheckedContinuation { continuation in self.onEvent = { continuation.resume() }
            }
            timer.cancel()
        }
        return self.events.removeFirst()
    }

    /// Waits for the next order, and returns it in the plugin's protocol.
    func receive(_ message: Message) async -> JSONValue {
        guard self.isRunning, self.onOrder == nil else { return [] }
        let order = await withCheckedContinuation { continuation in
            self.onOrder = continuation
            guard let tests = message.tests else {
                return self.post(message.isPaused == true ? .paused : .finished(message))
            }
            self.takesOrders = message.protocol != nil
            let (unsupported, broken) = (message.unsupported ?? [], message.brokenFiles ?? 0)
            self.post(
                .collected(.init(tests: tests, unsupported: unsupported, brokenFiles: broken))
            )
        }
        return self.takesOrders
            ? JSONValue(encoding: order) : order.test.map { [.string($0)] } ?? []
    }

    private func post(_ event: Event) {
        self.events.append(event)
        self.onEvent.take()?()
    }
}

/// The output of a command.
extension String {
    func lastLines(_ count: Int) -> [String] {
        self.suffix(8_000).split(whereSeparator: \.isNewline).suffix(count).map {
            Escape.terminal($0, max: 200)
        }
    }

    /// The first line in which a common test runner names a failed test, or else the last line.
    var failureLine: String? {
        let marks = ["--- FAIL", "FAILED ", "FAIL: ", "not ok ", "✖ ", "● ", "1) ", "[ERROR] "]
        let lines = self.utf8.split(separator: 0x0A).map {
            Substring($0).drop(while: \.isWhitespace)
        }
        return (lines.first { line in marks.contains { line.hasPrefix($0) } } ?? lines.last).map(
            String.init
        )
    }
}
