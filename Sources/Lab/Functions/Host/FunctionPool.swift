import EventLoop
import Primitives

/// The processes of one function in one region, and the invocations that wait for them.
///
/// A process handles one invocation at a time. While invocations wait, the pool starts one process
/// after another, up to its limit, and each invocation goes to the first process that is free.
final class FunctionPool {
    private static let waitingMax = 1_024
    /// Lambda's time for initialization, after which it counts against the function's timeout.
    private static let initializationTime: Nanoseconds = .seconds(10)

    let function: FunctionDefinition
    let manifest: HostManifest
    let incidents: IncidentLog
    let loop: EventLoop
    private var processes: [FunctionProcess] = []
    private var waiting: [Invocation] = []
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

    func invoke(_ invocation: Invocation) {
        self.waiting.removeAll { !$0.caller.isAwaited }
        let active =
            self.waiting.count
            + self.processes.count { if case .busy = $0.state { true } else { false } }
        if let reserved = self.function.reservedConcurrency, active >= reserved {
            let message = "throttled at its reserved concurrency of \(reserved)"
            self.incidents.record(.throttled, of: self.function.id, message: message)
            return invocation.complete(.throttled)
        }
        if active >= self.manifest.concurrency {
            let message = "all \(self.manifest.concurrency) processes are in use"
            self.incidents.record(.poolExhausted, of: self.function.id, message: message)
        }
        guard self.waiting.count < Self.waitingMax else { return invocation.complete(.throttled) }
        self.waiting.append(invocation)
        self.dispatch()
    }

    /// Gives waiting invocations to idle processes, and starts another process if some remain.
    ///
    /// It drops an invocation whose caller has left. AWS would have started that one at once, so
    /// running it now would invent a late write.
    func dispatch() {
        self.processes.removeAll { if case .ended = $0.state { true } else { false } }
        self.waiting.removeAll { !$0.caller.isAwaited }
        var isGrowthPending = false
        for process in self.processes {
            switch process.state {
            case .idle:
                self.onWarm.take()?(nil)
                if !self.waiting.isEmpty { process.begin(self.waiting.removeFirst()) }
            case .initializing: isGrowthPending = true
            case .busy, .finishing, .ended: break
            }
        }
        // A process that is finishing takes the next invocation sooner than a new one could.
        let finishing = self.processes.count {
            if case .finishing = $0.state { true } else { false }
        }
        guard self.waiting.count > finishing, !isGrowthPending,
            self.processes.count < self.manifest.concurrency
        else { return }
        self.startProcess(hasTimeout: true)
    }

    private func startProcess(hasTimeout: Bool) {
        let timeout = hasTimeout ? Self.initializationTime + self.function.timeout : nil
        self.processes.append(FunctionProcess(in: self, initializationTimeout: timeout))
    }

    /// Fails the invocation for which the process was started.
    func handleInitializationFailure(_ error: String) {
        self.onWarm.take()?(error)
        let message = "did not start: \(error)"
        self.incidents.record(
            .initializationFailure,
            of: self.function.id,
            subject: error,
            message: message
        )
        guard !self.waiting.isEmpty else { return }
        self.waiting.removeFirst().fail(type: "Runtime.InitError", message: error)
    }

    func kill() { for process in self.processes { process.kill() } }
}
