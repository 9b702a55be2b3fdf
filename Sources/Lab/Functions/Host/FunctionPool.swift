import CommandKit
import EventLoop
import Primitives

/// The processes of one function in one region, and the invocations that wait for them.
///
/// A process handles one invocation at a time. As on Lambda, each invocation that finds no free
/// process starts one at once. Atoll's limit on concurrency applies separately to health checks, so
/// that stuck calls of customers cannot cause a failover.
final class FunctionPool {
    private static let waitingMax = 1_024
    /// Lambda's time for initialization, after which it counts against the function's timeout.
    private static let initializationTime: Nanoseconds = .seconds(10)
    /// The wait for a processor from which the report names a function.
    static let notableWait: Nanoseconds = .milliseconds(500)

    let function: FunctionDefinition
    let manifest: HostManifest
    let incidents: IncidentLog
    let loop: EventLoop
    /// The API through which the processes invoke the copy's functions.
    var invokeAPI: InvokeAPI?
    private var processes: [FunctionProcess] = []
    /// The invocations that wait for Atoll's limit.
    private var held: [Invocation] = []
    /// The invocations that wait for a process.
    private var admitted: [Invocation] = []
    /// The shortest time that a process has needed to start.
    private var coldStartTime = Nanoseconds.max
    /// The number of environments that a timeout or a crash has reset, and that have no process.
    private var resetCount = 0
    private var retry: LoopTimer?
    /// Receives the end of the first process's initialization, with the error if it failed.
    private var onWarm: ((String?) -> Void)?

    init(
        _ function: FunctionDefinition,
        of manifest: HostManifest,
        incidents: IncidentLog,
        on loop: EventLoop
    ) {
        self.function = function
        self.manifest = manifest
        self.incidents = incidents
        self.loop = loop
    }

    /// Starts the first process, and calls `done` when it is ready or has failed.
    func warmUp(hasTimeout: Bool, done: @escaping (String?) -> Void) {
        self.onWarm = done
        self.startProcess(hasTimeout: hasTimeout)
    }

    /// The invocations that run or wait for a process.
    private var active: [Invocation] {
        self.admitted
            + self.processes.compactMap {
                if case .busy(let found) = $0.state { found } else { nil }
            }
    }

    func invoke(_ invocation: Invocation) {
        self.dropAbandoned()
        let active = self.active + self.held
        if let reserved = self.function.reservedConcurrency, active.count >= reserved {
            let message = "throttled at its reserved concurrency of \(reserved)"
            self.incidents.record(.throttled, of: self.function.id, message: message)
            return invocation.complete(.throttled)
        }
        guard invocation.caller.isAwaited else { return }
        var invocation = invocation
        invocation.queuedAt = self.loop.now
        let rivals = active.count { $0.isHealthCheck == invocation.isHealthCheck }
        if rivals < self.manifest.concurrency {
            self.admitted.append(invocation)
        } else {
            let message = "all \(self.manifest.concurrency) processes are in use"
            self.incidents.record(.poolExhausted, of: self.function.id, message: message)
            guard self.held.count < Self.waitingMax else { return invocation.complete(.throttled) }
            self.held.append(invocation)
        }
        self.dispatch()
    }

    /// Gives invocations to idle processes, and starts a process for each one that remains.
    func dispatch() {
        self.processes.removeAll { if case .ended = $0.state { true } else { false } }
        self.admitHeld()
        let now = self.loop.now
        var (coming, patience) = (0, Nanoseconds.max)
        for process in self.processes {
            switch process.state {
            case .idle:
                self.onWarm.take()?(nil)
                if !self.admitted.isEmpty { process.begin(self.admitted.removeFirst()) }
            case .initializing: coming += 1
            case .finishing(let since) where now - since < self.coldStartTime:
                // It usually takes the next invocation sooner than a new process could.
                coming += 1
                patience = min(patience, self.coldStartTime - (now - since))
            case .busy, .finishing, .ended: break
            }
        }
        self.retry.take()?.cancel()
        guard !self.admitted.isEmpty else { return }
        if patience < .max {
            self.retry = self.loop.startTimer(afterNanoseconds: patience) { self.dispatch() }
        }
        let hasChecks = self.active.contains(where: \.isHealthCheck)
        let room = self.manifest.concurrency * (hasChecks ? 2 : 1) - self.processes.count
        let missing = self.admitted.count - coming
        if missing > max(0, room) {
            let message = "all \(self.processes.count) processes are in use"
            self.incidents.record(.poolExhausted, of: self.function.id, message: message)
        }
        for _ in 0..<max(0, min(missing, room)) { self.startProcess(hasTimeout: true) }
    }

    private func admitHeld() {
        self.dropAbandoned()
        guard !self.held.isEmpty else { return }
        for isHealthCheck in [true, false] {
            let used = self.active.count { $0.isHealthCheck == isHealthCheck }
            for _ in 0..<max(0, self.manifest.concurrency - used) {
                guard let index = self.held.firstIndex(where: { $0.isHealthCheck == isHealthCheck })
                else { break }
                var invocation = self.held.remove(at: index)
                invocation.delay.byLimit = self.loop.now - invocation.queuedAt
                invocation.queuedAt = self.loop.now
                self.admitted.append(invocation)
            }
        }
    }

    /// Drops each held invocation whose caller has left.
    ///
    /// AWS would have started it at once, so running it now would invent a late write.
    private func dropAbandoned() {
        self.held.removeAll {
            guard !$0.caller.isAwaited else { return false }
            if $0.isHealthCheck { self.recordLateHealthCheck() }
            return true
        }
    }

    func recordLateHealthCheck() {
        let message = "a health check failed while it waited for a process or a processor"
        self.incidents.record(.lateHealthCheck, of: self.function.id, message: message)
    }

    /// Adds a wait for a processor to an invocation's delay, and records it if it is long.
    func charge(_ wait: Nanoseconds, to invocation: Invocation) {
        invocation.delay.byMachine += min(wait, self.loop.now - invocation.queuedAt)
        guard invocation.delay.byMachine >= Self.notableWait else { return }
        let message = "waited \(DisplayFormat.duration(invocation.delay.byMachine)) for a processor"
        self.incidents.record(.starved, of: self.function.id, message: message)
    }

    /// Accounts for a process that has just initialized, and will take the oldest invocation.
    func handleColdStart(since start: Nanoseconds, processorWait: Nanoseconds) {
        self.coldStartTime = min(self.coldStartTime, self.loop.now - start)
        if let first = self.admitted.first { self.charge(processorWait, to: first) }
    }

    /// Records that Lambda would initialize an environment again, within its next invocation.
    func recordReset() { self.resetCount += 1 }

    private func startProcess(hasTimeout: Bool) {
        let allowance = self.resetCount > 0 ? 0 : Self.initializationTime
        self.resetCount = max(0, self.resetCount - 1)
        let timeout = hasTimeout ? allowance + self.function.timeout : nil
        self.processes.append(FunctionProcess(in: self, initializationTimeout: timeout))
    }

    /// Fails the invocation for which the process was started.
    func handleInitializationFailure(_ error: String, processorWait: Nanoseconds) {
        self.onWarm.take()?(error)
        let message = "did not start: \(error)"
        self.incidents.record(
            .initializationFailure,
            of: self.function.id,
            subject: error,
            message: message
        )
        guard !self.admitted.isEmpty else { return }
        let invocation = self.admitted.removeFirst()
        self.charge(processorWait, to: invocation)
        invocation.fail(type: "Runtime.InitError", message: error)
    }

    func applyFreezes() { for process in self.processes { process.applyFreeze() } }

    func kill() { for process in self.processes { process.kill() } }
}
