import CommandKit
import EventLoop
import JSON
import TemporaryClusters
import Topology

/// Runs tests one at a time from a clean state, with its own cluster, proxy and program.
@MainLoop final class Job {
    /// What the first start of the command has shown.
    enum Suite {
        case tests([String], unsupported: [String])
        /// The command is no pytest with the plugin, and this was its first run.
        case command(Run)
    }

    /// The regions of `pytest --atoll`, without latency because trials hold replication back.
    private static let topology = """
        regions:
          - {name: us-east-1, nodes: 1}
          - {name: eu-west-1, nodes: 1}
          - {name: ap-northeast-1, nodes: 1}
          - {name: us-east-2, nodes: 1}
          - {name: us-west-2, nodes: 1}
        replication-factor: 1
        any-region: true
        network: {latency: none}

        """

    private let options: ExploreOptions
    private let loop: EventLoop
    private let temporary: TemporaryCluster
    private let tables: ClusterTables
    private let proxy = ProxyServer()
    private let program: TestProgram
    private var interceptor: Interceptor?
    /// Whether the next run needs a new process, because this one's state is in doubt.
    var needsRestart = false
    private var isInterrupted = false

    init(_ options: ExploreOptions, on loop: EventLoop) async throws(ClusterError) {
        (self.options, self.loop) = (options, loop)
        do throws(LoopError) {
            try self.proxy.listen(port: options.port, on: loop)
        } catch {
            throw ClusterError(error.description, hint: "Stop what uses that port, or omit --port.")
        }
        self.temporary = try await TemporaryCluster(
            yaml: Self.topology,
            name: "explore",
            like: options.emulator,
            on: loop
        )
        try self.temporary.installStandIn(ports: [self.proxy.port])
        self.tables = ClusterTables(
            self.temporary.cluster.state,
            ConnectionPool(loop),
            like: options.emulator
        )
        self.program = TestProgram(log: self.temporary.root + "/output.log", on: loop)
        self.proxy.handler = { [unowned self] in await self.respond(to: $0) }
    }

    var output: [String] { self.program.output(lines: 20) }

    func interrupt() {
        self.isInterrupted = true
        self.program.terminate()
    }

    /// Returns the list of requests that only `--like` has accepted.
    func stop() async -> String {
        await self.program.stop()
        self.proxy.close()
        self.proxy.handler = { _ in nil }
        self.tables.pool.close()
        return await self.temporary.stop()
    }

    /// Starts the command for the first time.
    func discover() async throws(ClusterError) -> Suite {
        let start = self.loop.now
        let interceptor = try await self.launch(.init())
        let event = await self.program.nextEvent(timeout: self.options.baselineTimeout)
        guard case .collected(let tests, let unsupported) = event else {
            return .command(try await self.finish(interceptor, event, since: start))
        }
        _ = try await interceptor.finish()
        try await self.tables.keepExisting()
        return .tests(tests, unsupported: unsupported)
    }

    /// Runs a test after the given others, or the whole command if `test` is nil.
    func run(
        _ test: String?,
        after others: [String] = [],
        _ settings: Interceptor.Settings = .init(),
        timeout: UInt64
    ) async throws(ClusterError) -> Run {
        guard let test else {
            let interceptor = try await self.launch(settings)
            let start = self.loop.now
            return try await self.finish(
                interceptor,
                await self.program.nextEvent(timeout: timeout),
                since: start
            )
        }
        let isUsable = self.program.isRunning && !self.needsRestart
        if try await !(isUsable ? self.tables.reset(keeping: true) : false) {
            guard case .tests = try await self.discover() else {
                throw ClusterError(
                    (["pytest did not collect its tests when it was started again"] + self.output)
                        .joined(separator: "\n  "),
                    hint: ""
                )
            }
        }
        let (interceptor, start) = (self.intercept(settings), self.loop.now)
        self.program.run(others + [test])
        return try await self.finish(
            interceptor,
            await self.program.nextEvent(timeout: timeout),
            since: start
        )
    }

    private func launch(_ settings: Interceptor.Settings) async throws(ClusterError) -> Interceptor
    {
        await self.program.stop()
        try await self.tables.reset(keeping: false)
        guard !self.isInterrupted else { throw ClusterError("interrupted", hint: "") }
        self.needsRestart = false
        let address = "http://127.0.0.1:\(self.proxy.port)"
        let environment = self.temporary.variables(keepsCredentials: false).setting([
            "AWS_ENDPOINT_URL_DYNAMODB": address, "AWS_ENDPOINT_URL_DYNAMODB_STREAMS": address,
            "ATOLL_EXPLORE": self.options.isWholeCommand ? address : address + self.program.path,
        ])
        let interceptor = self.intercept(settings)
        try self.program.start(self.options.command, environment)
        return interceptor
    }

    private func intercept(_ settings: Interceptor.Settings) -> Interceptor {
        var settings = settings
        settings.isStrong = self.options.isStrong
        let interceptor = Interceptor(settings, self.temporary.cluster, self.tables, on: self.loop)
        self.interceptor = interceptor
        return interceptor
    }

    private func finish(_ interceptor: Interceptor, _ event: TestProgram.Event, since start: UInt64)
        async throws(ClusterError) -> Run
    {
        let nanoseconds = self.loop.now - start
        let outcome: Run.Outcome
        switch event {
        case .finished(let result): outcome = result
        case .exited(0): outcome = .passed
        case .exited(let status):
            let line = self.program.output(lines: 1).first.map { ": \($0)" } ?? ""
            outcome = .failed(.init(message: "exit status \(status)\(line)"))
        case .timedOut, .collected:
            await self.program.stop()
            outcome = .hung
        }
        var run = try await interceptor.finish()
        guard !self.isInterrupted else { throw ClusterError("interrupted", hint: "") }
        (run.outcome, run.nanoseconds) = (outcome, nanoseconds)
        return run
    }

    private func respond(to request: ProxyRequest) async -> ProxyResponse? {
        // The gateway would take another user's control request for one of this process.
        guard !request.path.hasPrefix("/_atoll") else { return ProxyResponse(status: 404, [:]) }
        guard request.path == self.program.path else {
            return await self.interceptor?.respond(to: request)
        }
        guard let message: TestProgram.Message = try? JSONValue(parsing: request.body).decoded()
        else { return ProxyResponse(status: 400, [:]) }
        guard let phase = message.phase else {
            return ProxyResponse(JSONValue(encoding: await self.program.receive(message)))
        }
        await self.interceptor?.enter(phase)
        return ProxyResponse([])
    }
}
