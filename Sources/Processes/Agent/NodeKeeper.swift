import ClusterFiles
import CommandKit
import ControlAPI
import EventLoop
import Glibc

/// The process of an agent's node, and what it prints.
@MainLoop final class NodeKeeper {
    /// A node that is asked to stop is killed after so long, in nanoseconds.
    private static let grace: UInt64 = 8_000_000_000
    /// A log that is longer is emptied once it has been passed on.
    private static let logBytesMax = 1 << 20

    private let loop: EventLoop
    private let log: String
    private let onExit: @MainLoop () -> Void
    /// Read at once: when the file is replaced, the system calls this process's "deleted".
    private let program = Program.ownPath
    private var child: ChildProcess?
    private(set) var process: AgentReport.Process?
    /// How the last process has ended, for people.
    private(set) var lastEnd: String?
    /// It has ended for its data, and would again.
    var isDamaged = false
    /// It has ended for another reason, although nobody wanted that.
    private(set) var hasFailed = false
    private var isEnding = false
    private var waiters: [CheckedContinuation<Void, Never>] = []
    /// Where in the log the last process began, and how much of it was passed on.
    private var logStart = 0
    private var passedOn: Int

    init(log: String, on loop: EventLoop, onExit: @escaping @MainLoop () -> Void) {
        self.loop = loop
        self.onExit = onExit
        self.log = log
        self.passedOn = Files.size(log)
    }

    func start(_ arguments: [String]) throws(LoopError) {
        precondition(self.child == nil, "the node runs already")
        let log = try Files.openLog(self.log)
        defer { close(log) }
        self.logStart = Files.size(self.log)
        let command = ChildProcess.Command(self.program, arguments, output: log)
        let child = try self.loop.spawn(command) { self.ended(status: $0, signal: $1) }
        self.child = child
        self.process = AgentReport.Process(id: randomName(), pid: child.pid)
        self.isEnding = false
    }

    private func ended(status: Int64, signal: Int32) {
        (self.child, self.process) = (nil, nil)
        self.isDamaged = signal == 0 && status == Int64(ExitCode.damagedData)
        self.hasFailed = !self.isEnding && !self.isDamaged
        let said = Files.lastLine(self.log, after: self.logStart) ?? "?"
        let end = ChildProcess.end(status: status, signal: signal)
        let cause = self.isDamaged ? "its data is corrupt" : end
        self.lastEnd = signal != 0 ? end : "\(cause): \(said.trimmingPrefix("atoll: "))"
        self.passOnLog()
        for waiter in self.waiters { waiter.resume() }
        self.waiters = []
        self.onExit()
    }

    func set(isFrozen: Bool) {
        guard let process = self.process, process.isFrozen != isFrozen,
            (try? self.child?.kill(isFrozen ? SIGSTOP : SIGCONT)) != nil
        else { return }
        self.process?.isFrozen = isFrozen
    }

    /// Returns once there is no process.
    func end(inGoodOrder: Bool) async {
        guard let child = self.child else { return }
        self.isEnding = true
        try? child.kill(inGoodOrder ? SIGTERM : SIGKILL)
        // A frozen process would not see the request.
        self.set(isFrozen: false)
        let insist = self.loop.timer(afterNanoseconds: Self.grace) { try? child.kill(SIGKILL) }
        await withCheckedContinuation { self.waiters.append($0) }
        insist.cancel()
    }

    /// Prints what the node has written since, for whoever collects the agent's output.
    func passOnLog() {
        let size = Files.size(self.log)
        guard size > self.passedOn else { return self.passedOn = size }
        let limit = min(size - self.passedOn, Self.logBytesMax)
        Files.write(Files.tail(self.log, limit: limit), to: STDOUT_FILENO)
        self.passedOn = size
        if size > Self.logBytesMax, truncate(self.log, 0) == 0 {
            (self.passedOn, self.logStart) = (0, 0)
        }
    }
}
