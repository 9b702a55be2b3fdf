import OperatingSystem
import UserText

/// One process of the user's program, as the kernel and the tracer show it; times are in seconds.
final class ObservedProcess {
    let pid: Int32
    /// The process that started this one, even after it has exited.
    private(set) weak var parent: ObservedProcess?
    let startedAt: Double
    /// The time at which the process replaced itself with a command, after it had run others.
    private(set) var replacedAt: Double?
    private var executable: String?
    private(set) var seenAt: Double
    private(set) var arguments: [String] = []
    /// The running children and the latest that have ended, oldest first.
    var children: [ObservedProcess] = []
    var isRunning = true
    /// The process's end; nil while it runs, and if the end was not observed.
    var end: ManagedChildProcess.ExitReason?
    var wasSignalled = false
    /// Whether the process only runs other commands, and may continue after they have stopped.
    var isWrapper = false
    var hasWaitedForChild = false
    var hasSignalledOrExecuted = false
    /// The addresses of the signal handlers that the tracer has read, by signal.
    var handlers: [Int32: Int] = [:]
    private var processorUse: [UInt8] = []
    /// The latest times at which the process had run and held a TCP socket.
    private var networkActivity: [Double] = []

    private static let descriptorsMax: Int32 = 64
    private static let activitySamples = 3

    init(pid: Int32, parent: ObservedProcess?, at now: Double) {
        (self.pid, self.parent, self.startedAt, self.seenAt) = (pid, parent, now, now)
    }

    /// The command line in quotes, for messages.
    var name: String {
        self.arguments.isEmpty || self.isFork
            ? "a command" + (self.parent.map { " of \($0.name)" } ?? "")
            : "\"\(TextEscaper.escapeForTerminal(self.arguments.joined(separator: " "), max: 60))\""
    }

    /// Whether the process runs its parent's program, as a subshell or a worker does.
    var isFork: Bool { self.arguments == self.parent?.arguments }
    var runningChildren: [ObservedProcess] { self.children.filter(\.isRunning) }
    var threads: [Int32] { self.system.threads }
    private var system: SystemProcess { SystemProcess(self.pid) }

    func sample(at now: Double) {
        self.seenAt = now
        let words = self.system.leadingArguments(bytesMax: 4_096)
        if !words.isEmpty { self.arguments = words }
        if let path = self.system.executablePath, path != self.executable {
            if self.executable != nil, !self.children.isEmpty { self.replacedAt = now }
            self.executable = path
        }
        let use = self.system.processorUse
        guard use != self.processorUse else { return }
        self.processorUse = use
        guard (3..<Self.descriptorsMax).contains(where: self.system.isTCPSocket) else { return }
        self.networkActivity = (self.networkActivity + [now]).suffix(Self.activitySamples)
    }

    /// Returns the end with k6's documented status for a stop by signal (105) read as that signal.
    ///
    /// The same status from another program may be the result of an audit.
    func interpret(_ end: ManagedChildProcess.ExitReason) -> ManagedChildProcess.ExitReason {
        let isK6 = self.arguments.prefix(2).contains { $0.split(separator: "/").last == "k6" }
        return self.wasSignalled && isK6 && end == .status(105) ? .signal(SIGTERM) : end
    }

    func hasUsedNetwork(since time: Double) -> Bool {
        self.networkActivity.count { $0 >= time } == Self.activitySamples
    }

    func readChildIDs() -> [Int32] { self.system.children }

    /// Whether the process's input is the output of a running sibling, as in a pipeline.
    var readsFromSibling: Bool {
        guard let input = self.system.pipeID(of: STDIN_FILENO) else { return false }
        return self.parent?.runningChildren.contains {
            $0.system.pipeID(of: STDOUT_FILENO) == input
        } == true
    }

    var catchesTermination: Bool { self.system.catches(signal: SIGTERM) }

    /// Whether the tracer has read both handlers; it reads that of SIGXCPU last.
    var areHandlersRead: Bool { self.handlers[SIGXCPU] != nil }
    var hasUnreadHandler: Bool {
        self.isRunning && self.catchesTermination && !self.areHandlersRead
    }

    /// Whether the process has code of its own for SIGTERM.
    ///
    /// Node, make and bash also catch SIGTERM just to clean up before they die from it. Such a
    /// handler resets itself, or serves every fatal signal, for which SIGXCPU stands.
    var hasShutdownHandler: Bool {
        guard self.catchesTermination else { return false }
        guard let handler = self.handlers[SIGTERM], handler != -1 else { return true }
        return handler != 0 && handler != self.handlers[SIGXCPU]
    }
}
