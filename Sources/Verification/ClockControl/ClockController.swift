/// Advances the virtual clock of a run, and jumps to the next deadline when every thread sleeps.
///
/// The invariant is that the clock never jumps while a thread could run. A scan of the threads is
/// no snapshot: a thread that is read late may wake one that was read early, and then sleep. That
/// thread has used a processor or begun a wait, so a scan counts only if neither of these happened
/// during it.
public final class ClockController {
    public enum Outcome: Equatable, Sendable {
        /// Threads are running.
        case busy
        case jumped
        /// Every thread sleeps, but the run waits for the kernel or for the reader of its output.
        case held
        case escaped(process: Int32, ClockEscape)
    }

    private struct Thread {
        let name: ClockThread
        var isStopped = false
        /// The number of the wait in which the thread was last seen asleep.
        var sleptIn: UInt32?
        /// The result of the latest inspection, if the thread sleeps outside the library.
        var call = BlockingCall.untimed
        /// The deadline for which the thread was last woken, and how often it then slept on.
        var wokenFor: Int64 = 0
        var ignoredWakes = 0
    }

    private final class Process {
        let id: Int32
        /// At least one thread; signals to the process prefer the first.
        var threads: [Thread] = []
        var processorTime: Int64 = 0
        /// Whether it may have run since the run was last idle.
        var hasRun = true

        init(id: Int32) { self.id = id }
    }

    /// The longest real time between two updates of the clock while threads run.
    private static let updateInterval: Int64 = 1_000_000
    private static let stalledConnectionInterval: Int64 = 1_000_000_000
    private static let ignoredWakesMax = 2_000

    private let host: any ClockHost
    private var pace: ClockPace
    private var processes: [Process] = []
    private var lastUpdate: Int64
    /// The processor time that the clock does not include yet.
    private var uncharged: Int64 = 0
    private var keepsRealTime = false

    public init(host: any ClockHost) {
        self.host = host
        self.lastUpdate = host.realTime
        self.pace = ClockPace(realTime: self.lastUpdate)
    }

    public func step() -> Outcome {
        let realTime = self.host.realTime
        if realTime < self.lastUpdate + Self.updateInterval, self.findsAwakeThread() {
            return .busy
        }
        self.lastUpdate = realTime
        let activity = self.host.activity
        self.adopt(self.host.findNewThreads(isThorough: false))
        _ = self.readProcessorTimes()
        let amount = self.pace.advance(
            realTime: realTime,
            processorTime: self.uncharged,
            keepsRealTime: self.keepsRealTime
        )
        self.uncharged = 0
        self.host.advanceClock(by: amount, isJump: false)
        if let outcome = self.wakeDueThreads() { return outcome }

        guard self.scanFindsAllAsleep(), !self.adopt(self.host.findNewThreads(isThorough: true)),
            self.inspectSleepers()
        else { return .busy }
        let escape = self.findEscape()
        let deadlines = self.collectDeadlines()
        guard !self.readProcessorTimes(), self.host.activity == activity else { return .busy }
        return escape ?? self.handleIdleRun(deadlines)
    }

    private func handleIdleRun(_ deadlines: [ClockDeadline]) -> Outcome {
        self.host.confirmSearch()
        self.pace.recordIdle()
        var isWritingOutput = false
        self.keepsRealTime = self.timers.contains { $0.listener != nil }
        for process in self.processes {
            process.hasRun = false
            for thread in process.threads where !thread.isStopped {
                if thread.call == .connect { self.keepsRealTime = true }
                if thread.call == .output { isWritingOutput = true }
            }
        }
        guard !self.keepsRealTime, !isWritingOutput,
            let target = ClockPace.jumpTarget(among: deadlines)
        else { return .held }
        self.host.advanceClock(by: max(0, target - self.host.virtualTime), isJump: true)
        if case .escaped(let process, let escape) = self.wakeDueThreads() {
            return .escaped(process: process, escape)
        }
        return .jumped
    }

    // MARK: Threads and processor time

    /// Returns whether there were any.
    @discardableResult private func adopt(_ threads: [ClockThread]) -> Bool {
        for thread in threads {
            let known = self.processes.last { $0.id == thread.process }
            let process = known ?? Process(id: thread.process)
            if known == nil { self.processes.append(process) }
            let isMain = thread.id == thread.process
            process.threads.insert(Thread(name: thread), at: isMain ? 0 : process.threads.count)
            process.hasRun = true
        }
        return !threads.isEmpty
    }

    /// Returns whether any process has run or ended since the previous call.
    private func readProcessorTimes() -> Bool {
        var hasChanged = false
        var ended: [Process] = []
        for process in self.processes {
            let time = self.host.processorTime(ofProcess: process.id)
            guard time != process.processorTime else { continue }
            (hasChanged, process.hasRun) = (true, true)
            guard let time else {
                ended.append(process)
                continue
            }
            self.uncharged += max(0, time - process.processorTime)
            process.processorTime = time
            for index in process.threads.indices { process.threads[index].isStopped = false }
        }
        for process in ended {
            while !process.threads.isEmpty { self.removeThread(at: 0, of: process) }
        }
        return hasChanged
    }

    private func removeThread(at index: Int, of process: Process) {
        let thread = process.threads.remove(at: index)
        process.hasRun = true
        self.host.forget(thread.name, isLastOfProcess: process.threads.isEmpty)
        if process.threads.isEmpty { self.processes.removeAll { $0 === process } }
    }

    private func isStopped(process id: Int32) -> Bool {
        self.processes.contains { $0.id == id && $0.threads[0].isStopped }
    }

    // MARK: Scanning

    /// A cheap test that spares most scans.
    private func findsAwakeThread() -> Bool {
        for process in self.processes {
            for thread in process.threads where self.host.publishedWait(of: thread.name).mayBeAwake
            {
                if self.host.readState(of: thread.name) == .running { return true }
            }
        }
        return false
    }

    private func scanFindsAllAsleep() -> Bool {
        // A running thread is most likely in a process that has run.
        for hasRun in [true, false] {
            for process in self.processes where process.hasRun == hasRun {
                guard self.scanFindsAsleep(process) else { return false }
            }
        }
        return true
    }

    private func scanFindsAsleep(_ process: Process) -> Bool {
        var (index, hasLostThread) = (0, false)
        while index < process.threads.count {
            let thread = process.threads[index]
            let wait = self.host.publishedWait(of: thread.name)
            let isUnchanged =
                wait.kind == .forNotification && wait.number == thread.sleptIn
                || !process.hasRun && (thread.isStopped || wait.kind == .forSibling)
            // A signal to the process wakes its first thread.
            if index > 0, isUnchanged {
                index += 1
                continue
            }
            let state = self.host.readState(of: thread.name)
            guard state != .running else { return false }
            if state == .gone {
                self.removeThread(at: index, of: process)
                hasLostThread = true
            } else {
                process.threads[index].isStopped = state == .stopped
                process.threads[index].sleptIn = state == .asleep ? wait.number : nil
                index += 1
            }
        }
        // A thread that ends may not have woken its parent yet.
        return !hasLostThread
    }

    /// Reads the system call of each thread that sleeps outside the library, if it may be new.
    ///
    /// Returns false if a thread has woken.
    private func inspectSleepers() -> Bool {
        for process in self.processes where process.hasRun {
            for (index, thread) in process.threads.enumerated() where !thread.isStopped {
                let isPublished = self.host.publishedWait(of: thread.name).kind != .none
                let call = isPublished ? .untimed : self.host.blockingCall(of: thread.name)
                guard call != .none else { return false }
                process.threads[index].call = call
            }
        }
        return true
    }

    private func findEscape() -> Outcome? {
        for process in self.processes where process.hasRun {
            // A process that was stopped during its start has not loaded the library yet.
            guard !process.threads[0].isStopped else { continue }
            guard self.host.hasLibrary(process.threads[0].name) else {
                return .escaped(process: process.id, .noLibrary)
            }
            for thread in process.threads where !thread.isStopped {
                if thread.call == .hidden { return .escaped(process: process.id, .hidden) }
                if case .timed(let number) = thread.call {
                    return .escaped(process: process.id, .timedSystemCall(number: number))
                }
            }
        }
        return nil
    }

    // MARK: Deadlines

    /// The timers of the processes that can run.
    private var timers: [PublishedTimer] {
        self.host.timers.compactMap { timer in
            guard !self.isStopped(process: timer.process),
                self.processes.contains(where: { $0.id == timer.process })
            else { return nil }
            guard let listener = timer.listener, self.isStopped(process: listener) else {
                return timer
            }
            // No attempt can succeed, so it is enough to see now and then whether it has ended.
            let length = Self.stalledConnectionInterval
            let deadline = ClockDeadline(time: timer.deadline.time + length, length: length)
            return PublishedTimer(process: timer.process, deadline: deadline, listener: nil)
        }
    }

    private func collectDeadlines() -> [ClockDeadline] {
        var deadlines = self.timers.map(\.deadline)
        for process in self.processes {
            for thread in process.threads where !thread.isStopped {
                if let deadline = self.host.publishedWait(of: thread.name).deadline {
                    deadlines.append(deadline)
                }
            }
        }
        return deadlines
    }

    /// Returns nil if no deadline is due.
    ///
    /// A signal is lost if it arrives just before its thread enters the kernel, so every step
    /// repeats the signal until the deadline is gone.
    private func wakeDueThreads() -> Outcome? {
        let now = self.host.virtualTime
        var outcome: Outcome?
        for timer in self.timers where timer.deadline.time <= now {
            guard let process = self.processes.first(where: { $0.id == timer.process }) else {
                continue
            }
            let result = self.signal(process, threadAt: 0, for: timer.deadline, isTimer: true)
            if case .escaped = result { return result }
            outcome = outcome ?? result
        }
        for process in self.processes {
            for index in process.threads.indices {
                let wait = self.host.publishedWait(of: process.threads[index].name)
                guard let deadline = wait.deadline, deadline.time <= now else { continue }
                let result = self.signal(process, threadAt: index, for: deadline, isTimer: false)
                if case .escaped = result { return result }
                outcome = outcome ?? result
            }
        }
        return outcome
    }

    private func signal(
        _ process: Process,
        threadAt index: Int,
        for deadline: ClockDeadline,
        isTimer: Bool
    ) -> Outcome? {
        var thread = process.threads[index]
        guard !thread.isStopped else { return nil }
        defer { process.threads[index] = thread }
        if deadline.time > thread.wokenFor {
            (thread.wokenFor, thread.ignoredWakes) = (deadline.time, 0)
        } else {
            switch self.host.readState(of: thread.name) {
            case .running: if !isTimer { return .busy }
            case .stopped, .gone:
                // The next scan removes a thread that has gone.
                (thread.isStopped, process.hasRun) = (true, true)
                return nil
            case .asleep:
                thread.ignoredWakes += 1
                guard thread.ignoredWakes < Self.ignoredWakesMax else {
                    let hasLibrary = self.host.hasLibrary(thread.name)
                    return .escaped(process: process.id, hasLibrary ? .wakeSignal : .noLibrary)
                }
            }
        }
        (process.hasRun, thread.sleptIn) = (true, nil)
        if isTimer {
            self.host.fireTimers(ofProcess: process.id)
        } else {
            self.host.wake(thread.name)
        }
        return .busy
    }
}
