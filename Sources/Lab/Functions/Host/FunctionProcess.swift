import CommandKit
import EventLoop
import JSON
import OperatingSystem
import Primitives
import Services
import Topology

/// One execution environment: a process, and the port on which it calls Lambda's Runtime API.
///
/// The same port is the process's endpoint for all AWS services that nothing provides, and its
/// proxy for all hosts outside this machine. It rejects those requests, except for ``InvokeAPI``.
final class FunctionProcess {
    enum State {
        case initializing
        /// The process awaits its next invocation, and is frozen.
        case idle(PendingResponse)
        case busy(Invocation)
        /// The process has reported a result, and has not yet requested the next invocation.
        case finishing(since: Nanoseconds)
        case ended
    }

    /// Lambda's limit on the event and on the result of an invocation.
    static let payloadBytesMax = 6_291_556
    /// The largest request that is read, so that an oversized result is reported as such.
    private static let requestBytesMax = 128 << 20
    /// A shorter wait for a processor extends no timeout, so that the extensions end.
    private static let extensionMin: Nanoseconds = .milliseconds(10)
    private static let prefix = "/2018-06-01/runtime/"

    private(set) var state = State.initializing
    private unowned let pool: FunctionPool
    private var server: RequestServer?
    private var child: ChildProcess?
    private var freezer: ProcessFreezer?
    private var timer: LoopTimer?
    private let startedAt: Nanoseconds
    private var waitMeter: ProcessorWaitMeter?
    /// The wait for a processor by which a timeout was extended, and that nothing was charged yet.
    private var extendedWait: Nanoseconds = 0
    private var function: FunctionDefinition { self.pool.function }

    /// Starts the process; `initializationTimeout` is nil if the caller has its own.
    init(in pool: FunctionPool, initializationTimeout: Nanoseconds?) {
        self.pool = pool
        self.startedAt = pool.loop.now
        do throws(LoopError) {
            let server = try RequestServer(on: pool.loop, bodyBytesMax: Self.requestBytesMax) {
                [weak self] in self?.handle($0, $1)
            }
            self.server = server
            var command = ChildProcess.Command(
                self.function.command[0],
                Array(self.function.command.dropFirst()),
                environment: self.makeEnvironment(port: server.port).lines,
                directory: self.function.folder
            )
            // A frozen process cannot notice that its host has gone.
            command.terminateWithParent(signal: "KILL")
            let child = try pool.loop.spawn(command) { [weak self] status, signal in
                let exit = ChildProcess.exitDescription(status: status, signal: signal)
                self?.end(.crash, type: "Runtime.ExitError", message: "its process ended (\(exit))")
            }
            (self.child, self.freezer) = (child, ProcessFreezer(leader: child.pid))
            self.waitMeter = ProcessorWaitMeter(pid: child.pid)
        } catch {
            // The pool has not stored this process yet.
            self.timer = pool.loop.startTimer(afterNanoseconds: 0) {
                self.end(.crash, type: "Runtime.InvalidEntrypoint", message: error.description)
            }
            return
        }
        if let initializationTimeout { self.startTimer(initializationTimeout) }
    }

    private func makeEnvironment(port: UInt16) -> ClientEnvironment {
        let address = "http://127.0.0.1:\(port)"
        var defaults = ["AWS_ENDPOINT_URL": address]
        for name in ["http_proxy", "https_proxy"] {
            defaults[name] = address
            defaults[name.uppercased()] = address
        }
        var environment = ClientEnvironment.current
        for name in self.pool.manifest.removedVariables {
            environment = environment.removingVariable(name)
        }
        return environment.merging(defaults.filter { environment[$0.key] == nil })
            .merging(self.function.variables)
            .merging(["AWS_LAMBDA_RUNTIME_API": "127.0.0.1:\(port)"])
    }

    /// Gives an invocation to this process, which must be idle.
    func begin(_ invocation: Invocation) {
        guard case .idle(let next) = self.state else {
            preconditionFailure("a process is not idle")
        }
        self.state = .busy(invocation)
        self.freezer?.thaw()
        self.startTimer(self.function.timeout)
        let now = LocalTimeFormat.now
        let arn = self.function.arn(in: self.pool.manifest.region)
        // An unsampled trace keeps the X-Ray SDK from sending segments.
        let trace =
            "Root=1-\(String(now / 1_000_000_000, radix: 16))-"
            + "\(invocation.id.filter { $0 != "-" }.prefix(24));Parent=0000000000000001;Sampled=0"
        let headers = [
            ("Content-Type", "application/json"), ("Lambda-Runtime-Aws-Request-Id", invocation.id),
            ("Lambda-Runtime-Deadline-Ms", "\((now + self.function.timeout) / 1_000_000)"),
            ("Lambda-Runtime-Invoked-Function-Arn", arn), ("Lambda-Runtime-Trace-Id", trace),
        ]
        next.respond(OutgoingResponse(status: 200, headers: headers, body: invocation.event))
    }

    /// Ends the process after a timeout, which excludes its wait for a processor.
    private func startTimer(_ timeout: Nanoseconds, remaining: Nanoseconds? = nil) {
        self.timer?.cancel()
        let delay = remaining ?? timeout
        self.timer = self.pool.loop.startTimer(afterNanoseconds: delay) { [weak self] in
            guard let self else { return }
            let wait = min(delay, self.waitMeter?.take() ?? 0)
            self.extendedWait += wait
            guard wait < Self.extensionMin else { return self.startTimer(timeout, remaining: wait) }
            let message = "timed out after \(DisplayFormat.duration(timeout))"
            self.end(.timeout, type: "Sandbox.Timedout", message: message)
        }
    }

    /// Freezes or thaws the process as its state requires.
    func applyFreeze() {
        if case .idle = self.state { self.freezer?.freeze() } else { self.freezer?.thaw() }
    }

    /// Returns the process's wait for a processor since the previous call.
    private func takeProcessorWait() -> Nanoseconds {
        defer { self.extendedWait = 0 }
        guard self.child?.isOpen == true else { return self.extendedWait }
        return self.extendedWait + (self.waitMeter?.take() ?? 0)
    }

    /// Kills the process without reporting anything.
    func kill() {
        self.state = .ended
        self.timer?.cancel()
        self.child?.killWithDescendants()
        self.freezer?.destroy()
        self.freezer = nil
        self.server?.close()
    }

    private func end(_ kind: FunctionIncident.Kind, type: String, message: String) {
        let former = self.state
        if case .ended = former { return }
        let wait = self.takeProcessorWait()
        self.kill()
        switch former {
        case .initializing:
            if kind == .timeout { self.pool.recordReset() }
            self.pool.handleInitializationFailure("\(type): \(message)", processorWait: wait)
        case .busy(let invocation):
            self.pool.recordReset()
            self.pool.charge(wait, to: invocation)
            self.pool.incidents.record(kind, of: self.function.id, message: message)
            invocation.fail(type: type, message: message)
        case .idle, .finishing, .ended: FunctionHost.log("\(self.function.id): \(message)")
        }
        self.pool.dispatch()
    }

    // MARK: The Runtime API

    private func handle(_ request: IncomingRequest, _ pending: PendingResponse) {
        guard request.path.hasPrefix(Self.prefix) else {
            if self.pool.invokeAPI?.serve(request, pending, from: self.pool) == true { return }
            let call = UnprovidedCall(request)
            let message = "called \(call.target), which nothing provides"
            self.pool.incidents.record(
                .unprovided,
                of: self.function.id,
                subject: call.target,
                message: message
            )
            return pending.respond(call.response)
        }
        let accepted = OutgoingResponse(202, json: ["status": "OK"])
        let path = request.path.dropFirst(Self.prefix.count)
        switch self.state {
        case .initializing where path == "invocation/next":
            self.pool.handleColdStart(
                since: self.startedAt,
                processorWait: self.takeProcessorWait()
            )
            fallthrough
        case .finishing where path == "invocation/next":
            self.timer?.cancel()
            self.state = .idle(pending)
            self.pool.dispatch()
            if case .idle = self.state { self.freezer?.freeze() }
        case .initializing where path == "init/error":
            pending.respond(accepted)
            let error = Self.readError(request)
            // Node.js names a missing module and its importers on separate lines.
            let message = error.message.split(whereSeparator: \.isNewline).joined(separator: " ")
            self.end(.initializationFailure, type: error.type, message: message)
        case .busy(let invocation) where path == "invocation/\(invocation.id)/response":
            self.finish(invocation)
            guard request.body.count <= Self.payloadBytesMax else {
                let (type, message) = ("Function.ResponseSizeTooLarge", "its result exceeds 6 MB")
                self.pool.incidents.record(
                    .error,
                    of: self.function.id,
                    subject: type,
                    message: message
                )
                pending.respond(OutgoingResponse(413, json: ["errorType": "RequestEntityTooLarge"]))
                return invocation.fail(type: type, message: message)
            }
            pending.respond(accepted)
            invocation.complete(.returned(request.body))
        case .busy(let invocation) where path == "invocation/\(invocation.id)/error":
            self.finish(invocation)
            pending.respond(accepted)
            let error = Self.readError(request)
            let message = "\(error.type): \(error.message)"
            self.pool.incidents.record(
                .error,
                of: self.function.id,
                subject: error.type,
                message: message
            )
            invocation.fail(type: error.type, message: error.message)
        default:
            pending.respond(OutgoingResponse(403, json: ["errorType": "InvalidStateTransition"]))
        }
    }

    private func finish(_ invocation: Invocation) {
        self.state = .finishing(since: self.pool.loop.now)
        self.pool.charge(self.takeProcessorWait(), to: invocation)
    }

    private static func readError(_ request: IncomingRequest) -> (type: String, message: String) {
        let json = try? JSONValue(parsing: request.body)
        let type =
            json?["errorType"]?.string ?? request.header("lambda-runtime-function-error-type")
        return (type ?? "Unhandled", String((json?["errorMessage"]?.string ?? "").prefix(1_000)))
    }
}
