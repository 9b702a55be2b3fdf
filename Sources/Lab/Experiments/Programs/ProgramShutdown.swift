import CommandKit
import OperatingSystem

/// Stops a program's workload, and lets the commands that follow it run and decide.
///
/// 1. Every process with children is traced briefly. One that only waits for them is a wrapper.
/// 2. A wrapper gets SIGTERM only if it has a handler of its own. It then has a moment to forward
///    the signal, which could otherwise hit an audit that has just started.
/// 3. A wrapper's workloads get SIGTERM, newest first, so a server outlives the load and its audit.
///    If one dies from the signal, the wrapper sees exit status 0 and continues.
/// 4. Whatever still runs after the grace period is stopped too. The result is then unknown, unless
///    that process was a loop or returns a status of its own.
///
/// Times are in seconds.
final class ProgramShutdown {
    let tracer = WrapperTracer()
    private let tree: ProcessTree
    private let firstStepAt: Double
    private let begunAt: Double
    private var deadline: Double
    private var isClassified = false
    private var isOverdue = false
    private var wrappers: [ObservedProcess] = []
    /// The processes that got SIGTERM directly below a wrapper, whose ends must be observed.
    private var stopped: [ObservedProcess] = []
    /// The processes that got SIGTERM while they may have been running an audit.
    private var interrupted: [ObservedProcess] = []
    /// The latest failed command of each wrapper, other than its workloads.
    private var failedCommands: [Int32: ObservedProcess] = [:]
    /// A possible audit of each wrapper that died from a SIGTERM which Atoll did not send.
    private var terminatedCommands: [Int32: (command: ObservedProcess, isForwarded: Bool)] = [:]
    /// The time at which each wrapper with a handler got SIGTERM.
    private var handlerStarts: [Int32: Double] = [:]
    /// The later commands of pipelines, which end when their input does.
    private var readers: Set<Int32> = []
    private var isTracingDenied = false
    private var outcome = ProgramOutcome()

    private static let grace = 10.0
    private static let durationMax = 60.0
    /// The time that a wrapper gets to make a system call, or to start its next command.
    private static let reaction = 0.5
    /// The longest wait for the tracer to read the handlers, which takes seconds on a busy machine.
    private static let tracingMax = 5.0
    /// The number of runs of one command that make a loop.
    private static let loopRuns = 4

    init(_ tree: ProcessTree, firstStepAt: Double, at now: Double) {
        (self.tree, self.firstStepAt, self.begunAt) = (tree, firstStepAt, now)
        self.deadline = now + Self.grace
        var pending = tree.topLevel
        while let process = pending.popLast() {
            guard process.children.contains(where: { $0.seenAt > now - Self.reaction }) else {
                continue
            }
            process.isWrapper = true
            self.wrappers.append(process)
            if !self.tracer.attach(to: process) { self.isTracingDenied = true }
            pending += process.runningChildren
        }
    }

    /// Sends the signals that are due, and returns the outcome once the shutdown is complete.
    func advance(to now: Double) -> ProgramOutcome? {
        if self.tree.topLevel.isEmpty, !self.tree.root.isRunning { return self.finish() }
        if !self.isClassified {
            guard now > self.begunAt + Self.reaction || self.wrappers.isEmpty else { return nil }
            let awaitsTracer =
                !self.isTracingDenied && self.wrappers.contains(where: \.hasUnreadHandler)
            guard !awaitsTracer || now > self.begunAt + Self.tracingMax else { return nil }
            self.deadline = max(self.deadline, now - Self.reaction + Self.grace)
            self.classifyWrappers()
        }
        let root = self.tree.root
        let isIdle = now > self.deadline
        for process in root.isRunning && !isIdle ? [root] : self.tree.topLevel
        where process.startedAt <= self.begunAt {
            self.stopWorkloads(of: process, isForced: isIdle, at: now)
        }
        guard now > self.deadline else { return nil }
        if !self.isOverdue {
            self.isOverdue = true
            for process in self.tree.topLevel { self.stopOverdue(process, at: now) }
            if now <= self.deadline { return nil }
        }
        let remaining = self.stopped.filter(\.isRunning) + self.tree.topLevel
        self.outcome.problem =
            "\((remaining.first ?? root).name) was stopped before it finished, so its result is "
            + "unknown; exit within 10 s of SIGTERM, or use --wait"
        for process in remaining { self.send(SIGKILL, toTreeOf: process) }
        return self.finish()
    }

    /// Records the end of a process, and returns whether its wrapper should see exit status 0.
    func recordEnd(of process: ObservedProcess) -> Bool {
        guard let end = process.end, end != .status(0), process !== self.tree.root else {
            return false
        }
        let isStopped =
            process.wasSignalled
            || self.isWorkload(process)
                && sequence(first: process, next: \.parent).contains(where: \.wasSignalled)
        if end.isTermination {
            if !isStopped { self.recordTermination(of: process) }
            return isStopped && !self.interrupted.contains { $0 === process }
        }
        // A program that is not a wrapper judges its own children for as long as it runs.
        if end == .signal(SIGPIPE)
            || process.parent.map({ ProcessTable.isAlive($0.pid) && !$0.isWrapper }) == true
        {
            return false
        }
        if let parent = process.parent, parent.isRunning, !isStopped {
            self.failedCommands[parent.pid] = process
        } else {
            self.outcome.failure = self.outcome.failure ?? end
        }
        return false
    }

    private func recordTermination(of command: ObservedProcess) {
        guard let wrapper = command.parent, !self.isWorkload(command),
            self.runs(of: command).count < Self.loopRuns
        else { return }
        // A script may stop a helper that it started itself.
        let isOwnSignal = wrapper.hasSignalledOrExecuted && !wrapper.wasSignalled
        let isForwarded =
            !isOwnSignal && sequence(first: wrapper, next: \.parent).contains(where: \.wasSignalled)
        if self.terminatedCommands[wrapper.pid]?.isForwarded != true {
            self.terminatedCommands[wrapper.pid] = (command, isForwarded)
        }
    }

    // MARK: Roles

    private func classifyWrappers() {
        self.isClassified = true
        for process in self.wrappers {
            let children = process.runningChildren
            let isActive = process.hasUsedNetwork(since: self.begunAt - 5)
            let hasOnlyWorkers = !children.isEmpty && children.allSatisfy(\.isFork)
            process.isWrapper =
                process.hasWaitedForChild
                ? !isActive || children.contains(where: self.isWorkload)
                : !isActive && (!hasOnlyWorkers || self.isTracingDenied)
        }
    }

    /// Whether a process met the first step, or restarts one that did; any other may be an audit.
    private func isWorkload(_ process: ObservedProcess) -> Bool {
        let runs = self.runs(of: process)
        return runs.count < Self.loopRuns
            && (self.isEarly(process)
                || !process.isFork
                    && runs.contains { self.isEarly($0) && $0.arguments == process.arguments })
    }

    private func isEarly(_ process: ObservedProcess) -> Bool {
        process.replacedAt ?? process.startedAt <= min(self.firstStepAt + 1, self.begunAt)
    }

    /// Returns the earlier runs of a process's command in its wrapper, since the first step.
    private func runs(of process: ObservedProcess) -> [ObservedProcess] {
        (process.parent?.children ?? []).filter {
            $0.seenAt >= self.firstStepAt && $0.seenAt < process.startedAt
                && $0.arguments.prefix(2) == process.arguments.prefix(2)
        }
    }

    /// Whether a wrapper has repeated one command since before the shutdown, and is the workload.
    private func isLoop(_ wrapper: ObservedProcess) -> Bool {
        wrapper.children.filter { !$0.arguments.isEmpty && $0.seenAt > wrapper.seenAt - 1 }.contains
        {
            let runs = self.runs(of: $0)
            return runs.count >= Self.loopRuns && runs[0].startedAt <= self.begunAt
        }
    }

    // MARK: Signals

    /// Stops the next workload at or below a process; with `isForced`, without regard to order.
    private func stopWorkloads(of process: ObservedProcess, isForced: Bool, at now: Double) {
        guard process.replacedAt == nil || self.isEarly(process) else { return }
        guard process.isWrapper else { return self.stop(process, at: now) }
        if !process.wasSignalled, process.hasShutdownHandler {
            process.wasSignalled = true
            self.handlerStarts[process.pid] = now
            kill(process.pid, SIGTERM)
            return
        }
        if let start = self.handlerStarts[process.pid], now < start + Self.reaction { return }
        let children = process.runningChildren
        guard !isForced else {
            for child in children where self.isWorkload(child) {
                if self.readers.contains(child.pid), !child.hasUsedNetwork(since: 0) { continue }
                self.stopWorkloads(of: child, isForced: true, at: now)
            }
            return
        }
        self.readers.formUnion(children.filter(\.readsFromSibling).map(\.pid))
        guard
            !process.children.contains(where: { !$0.isRunning && now < $0.seenAt + Self.reaction }),
            let newest = children.last(where: { !$0.readsFromSibling }), self.isWorkload(newest)
        else { return }
        for child in children
        where child.arguments.prefix(2) == newest.arguments.prefix(2)
            && !self.readers.contains(child.pid)
        {
            self.stopWorkloads(of: child, isForced: false, at: now)
        }
    }

    private func stopOverdue(_ process: ObservedProcess, at now: Double) {
        if process.isWrapper, self.isLoop(process) {
            self.outcome.note =
                "Atoll stopped the loop in \(process.name); no command after that loop has run."
        } else if process.isWrapper, !process.runningChildren.isEmpty {
            for child in process.runningChildren { self.stopOverdue(child, at: now) }
            return
        } else if !process.wasSignalled {
            self.interrupted.append(process)
        }
        self.stop(process, at: now)
    }

    private func stop(_ process: ObservedProcess, at now: Double) {
        guard process.isRunning, !process.wasSignalled else { return }
        self.stopped.append(process)
        self.deadline = min(now + Self.grace, self.begunAt + Self.durationMax)
        self.send(SIGTERM, toTreeOf: process)
    }

    /// Signals a process and the descendants in its session.
    private func send(_ signal: Int32, toTreeOf top: ObservedProcess) {
        let session = getsid(top.pid)
        var pending = [top]
        while let process = pending.popLast() {
            (process.wasSignalled, process.isWrapper) = (true, false)
            pending += process.runningChildren.filter { getsid($0.pid) == session }
            kill(process.pid, signal)
        }
    }

    // MARK: The outcome

    private func finish() -> ProgramOutcome {
        var outcome = self.outcome
        let missing = self.findMissingResult()
        // A wrapper that reports Atoll's own signal has not failed.
        if let end = self.tree.root.end, end != .status(0), !end.isTermination, missing == nil {
            outcome.failure = outcome.failure ?? end
        }
        outcome.problem = outcome.problem ?? missing ?? self.findUnreliableWrapper()
        outcome.isStopped =
            self.tree.root.end != .status(0) || self.stopped.contains { $0.end != .status(0) }
        return outcome
    }

    private func findMissingResult() -> String? {
        if let process = self.interrupted.first(where: {
            $0.end?.isTermination != false || $0.startedAt > self.begunAt
        }) {
            return "\(process.name) had not finished 10 s after the experiment, so its result is "
                + "unknown; use --wait, or make it exit with a status of its own on SIGTERM"
        }
        return self.stopped.first { $0.end == nil }.map {
            "the exit status of \($0.name) is unknown"
                + (self.isTracingDenied ? ", because ptrace is unavailable" : "")
                + "; start it with exec, or use --wait"
        }
    }

    /// Describes a wrapper that may have skipped an audit, or has lost the status of one.
    private func findUnreliableWrapper() -> String? {
        for wrapper in self.wrappers where wrapper.isWrapper {
            if let command = self.failedCommands[wrapper.pid], let end = command.end,
                !(wrapper.wasSignalled && self.isLoop(wrapper))
            {
                return "\(command.name) failed (\(end.text)) during the shutdown, but the program "
                    + "ignored that; pass the status on with && or pipefail"
            }
            if let (command, isForwarded) = self.terminatedCommands[wrapper.pid],
                isForwarded || wrapper.end?.isTermination == true,
                !(wrapper.wasSignalled && self.isLoop(wrapper))
            {
                return "another process stopped \(command.name) with SIGTERM, so its result is "
                    + "unknown; remove a wrapper that forwards the signal, such as timeout, or "
                    + "use --wait"
            }
            // An unread handler may only have cleaned up and raised the signal again.
            let hasForwarded = wrapper.hasSignalledOrExecuted && wrapper.areHandlersRead
            guard wrapper.wasSignalled, !hasForwarded,
                !wrapper.children.contains(where: { $0.startedAt > self.begunAt }),
                wrapper.children.contains(where: { $0.wasSignalled && !$0.isFork })
            else { continue }
            return "\(wrapper.name) handled SIGTERM without forwarding it, and may have skipped "
                + "later commands; forward the signal, remove the handler, or use --wait"
        }
        return nil
    }
}
