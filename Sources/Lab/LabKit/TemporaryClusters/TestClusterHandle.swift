import ClusterFiles
public import CommandKit
public import ControlAPI
public import EventLoop
import HTTP
public import JSON
import OperatingSystem
import Primitives
public import Topology
import UserText

/// A control API client for a run's cluster, which the run either started or found running.
@MainLoop public final class TestClusterHandle {
    public nonisolated let state: ClusterState
    private nonisolated let recording: HistoryRecordingFiles
    private let http: HTTPClient
    public let loop: EventLoop
    private var process: ChildProcess?
    private var trafficSince: Nanoseconds = 0
    private let attachedAt: Nanoseconds
    /// How the run's own supervisor ended, once it has.
    private var supervisorEnd: String?
    private var helperExits: [UnplannedExit] = []
    /// The calls of earlier programs, which a running cluster remembers.
    private var earlierUnprovidedCalls: [String: Int] = [:]

    private init(
        _ state: ClusterState,
        _ recording: HistoryRecordingFiles,
        on loop: EventLoop,
        _ process: ChildProcess? = nil
    ) {
        state.applyInternalAccessPolicy()
        self.state = state
        self.recording = recording
        self.http = HTTPClient(loop)
        self.loop = loop
        self.process = process
        self.attachedAt = loop.now
    }

    /// The files of the recorded history, with the clients' file first.
    ///
    /// They include those of nodes that have been added or removed.
    public nonisolated var records: [String] {
        let clients = self.recording.clients
        return [clients] + self.recording.parts.filter { $0 != clients }
    }

    public var isOwn: Bool { self.process != nil }

    /// Whether the run's own cluster has exited unexpectedly.
    public var isGone: Bool { self.process.map { !ProcessTable.isAlive($0.pid) } ?? false }

    // MARK: Unplanned exits

    /// The unplanned exits since this handle was made; read them before ``stop()``.
    ///
    /// An earlier exit counts if its node was still down then.
    public var unplannedExits: [UnplannedExit] {
        let current = ClusterState.read(from: ClusterDirectory(path: self.state.directory))
        let down = self.state.nodes.filter { $0.pid == nil && !self.state.isAttached }.map(\.name)
        var exits = (current?.unplannedExits ?? []).filter {
            $0.at >= self.attachedAt || down.contains($0.process)
        }
        if self.isOwn ? self.isGone : !self.state.isRunning {
            let cause = self.supervisorEnd ?? "no longer running"
            exits.append(UnplannedExit(of: "the supervisor", cause: cause, at: self.loop.now))
        }
        return exits + self.helperExits
    }

    /// Adds the exit of a process that the run started itself.
    public func recordUnplannedExit(_ exit: UnplannedExit) { self.helperExits.append(exit) }

    // MARK: Starting a cluster

    private static let attemptsMax = 5
    private static let startNanoseconds: UInt64 = 70_000_000_000

    /// Starts a cluster that has empty tables, uses free ports and exits with this process.
    public static func start(
        _ topology: Topology,
        options launch: ClusterLaunchOptions,
        on loop: EventLoop
    ) async throws(ClusterError) -> TestClusterHandle {
        var offset = launch.firstPortOffset
        var last = ClusterError("no ports are free", hint: "List running clusters: atoll status")
        for _ in 0..<self.attemptsMax {
            guard let free = ClusterPorts.findFreeOffset(topology, from: offset) else { break }
            do throws(ClusterError) {
                return try await self.start(topology, options: launch, portOffset: free, on: loop)
            } catch {
                // Another process may have taken the ports.
                last = error
                offset = free + 500
            }
        }
        throw last
    }

    private static func start(
        _ topology: Topology,
        options launch: ClusterLaunchOptions,
        portOffset offset: Int,
        on loop: EventLoop
    ) async throws(ClusterError) -> TestClusterHandle {
        let log = open(launch.log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        defer { close(log) }
        let arguments =
            launch.arguments(portOffset: offset) + ["--time", topology.tables.time.text]
        let environment = ClientEnvironment.current.settingVariables([
            "ATOLL_DIR": launch.root, ScratchFolders.variable: launch.root,
        ])
        let command = ChildProcess.Command(
            AtollBinary.ownPath,
            arguments,
            environment: environment.lines,
            output: log
        )
        var hasEnded = false
        weak var handle: TestClusterHandle?
        let process: ChildProcess
        do throws(LoopError) {
            process = try loop.spawn(command) { status, signal in
                hasEnded = true
                handle?.supervisorEnd = ChildProcess.exitDescription(status: status, signal: signal)
            }
        } catch {
            throw ClusterError(error.description, hint: "")
        }
        let directory = ClusterDirectory(path: "\(launch.root)/\(launch.name)")
        let deadline = loop.now + Self.startNanoseconds
        while !hasEnded, loop.now < deadline {
            if let state = ClusterState.read(from: directory), state.phase == .ready {
                let files = HistoryRecordingFiles(launch.record)
                let started = TestClusterHandle(state, files, on: loop, process)
                handle = started
                return started
            }
            await loop.sleep(milliseconds: 20)
        }
        if !hasEnded {
            try? process.kill(SIGTERM)
            throw ClusterError(
                "the cluster was not ready after \(DisplayFormat.duration(Self.startNanoseconds))",
                hint: "Check free disk space (df -h "
                    + "\(TextEscaper.quoteForShell(Files.parentDirectory(of: launch.log)))) and "
                    + "the log: \(launch.log)"
            )
        }
        let text = String(decoding: Files.readTail(launch.log, limit: 2_000), as: UTF8.self)
        throw ClusterError.failedStart(text, log: launch.log)
    }

    /// Stops the run's own cluster gracefully, so that its history is complete; others keep
    /// running.
    public func stop() async {
        guard let process = self.process else { return }
        try? process.kill(SIGTERM)
        let deadline = self.loop.now + 30_000_000_000
        while ProcessTable.isAlive(process.pid), self.loop.now < deadline {
            await self.loop.sleep(milliseconds: 20)
        }
        try? process.kill(SIGKILL)
    }

    // MARK: Using a running cluster

    /// Connects to a running cluster, which must be recording its history.
    public static func attach(
        toCluster name: String?,
        on loop: EventLoop
    ) async throws(ClusterError) -> TestClusterHandle {
        let state = try ClusterDirectory.runningCluster(named: name)
        let response = await self.fetchGatewayStatus(of: state, using: HTTPClient(loop))
        guard let file = response?.history?.file else {
            throw ClusterError(
                "\(state.name) is not recording, so nothing can be measured",
                hint: "Start it with a recording: atoll up --record FOLDER"
            )
        }
        let handle = TestClusterHandle(state, HistoryRecordingFiles(clients: file), on: loop)
        handle.earlierUnprovidedCalls = response?.unprovidedCalls ?? [:]
        return handle
    }

    // MARK: Requests

    private static func fetchGatewayStatus(
        of state: ClusterState,
        using http: HTTPClient
    ) async -> GatewayAPI.Status? {
        await http.call(GatewayAPI.status, port: state.gatewayPort, timeoutMilliseconds: 10_000)
    }

    /// Calls a route, by default of the supervisor, and throws its error if the request fails.
    @discardableResult public func callControlAPI<Request, Response>(
        _ route: ControlAPI.Route<Request, Response>,
        _ request: Request = Request(),
        port: UInt16? = nil,
        timeoutMilliseconds: UInt64 = 120_000
    ) async throws(ClusterError) -> Response {
        try await self.http.callControlAPI(
            route,
            request,
            port: port ?? self.port,
            timeoutMilliseconds: timeoutMilliseconds
        )
    }

    private var port: UInt16 { self.state.controlPort }

    /// Calls a service beside DynamoDB, as the gateway does for a client.
    public func callService(
        _ service: String,
        in region: String,
        method: String,
        path: String,
        body: JSONValue?,
        target: String = ""
    ) async throws(ClusterError) -> JSONValue {
        let parts = [
            ("service", service), ("region", region), ("method", method), ("path", path),
            ("target", target),
        ]
        let query = parts.map { "\($0)=\(PercentCoding.encoded($1))" }.joined(separator: "&")
        let url = "/v1/service?" + query
        return try await self.http.sendToCluster(
            .init("POST", url, port: self.port, body: body, timeoutMilliseconds: 30_000)
        )
    }

    /// Shows a run on the dashboard; returns the HTTP status, or nil without a response.
    public func publishExperimentProgress(_ progress: SupervisorAPI.ExperimentProgress) async
        -> Int?
    {
        let request = SupervisorAPI.showExperiment
            .makeRequest(progress, port: self.port, timeoutMilliseconds: 1_000)
        return try? await self.http.send(request).get().status
    }

    /// The number of requests that the gateway has routed, or nil if it does not respond.
    public func requestCount() async -> Int? {
        await Self.fetchGatewayStatus(of: self.state, using: self.http)?.regions
            .reduce(0) { $0 + Int($1.requests) }
    }

    /// Whether it is certain that no request was routed since ``requestCount()`` returned `count`.
    public func hasNoRequests(since count: Int?) async -> Bool {
        // A restarted gateway counts from zero, for example after a snapshot is loaded.
        guard let count, self.state.sharesProcessIDs,
            ProcessTable.isAlive(self.state.gatewayPid ?? 0)
        else { return false }
        return await self.requestCount() == count
    }

    /// The latest region that a client has named and that the cluster lacks.
    public func lastUnknownRegion() async -> String? {
        await Self.fetchGatewayStatus(of: self.state, using: self.http)?.lastUnknownRegion
    }

    /// The AWS services that nothing provides, and that clients have called since the attachment.
    public func unprovidedServices() async -> [String] {
        let status = await Self.fetchGatewayStatus(of: self.state, using: self.http)
        let calls = status?.unprovidedCalls ?? [:]
        return calls.keys.filter { calls[$0] != self.earlierUnprovidedCalls[$0] }.sorted()
    }

    /// Whether a request is at a node or delayed by a fault; false if the gateway does not respond.
    public func hasRequestsInFlight() async -> Bool {
        guard let status = await Self.fetchGatewayStatus(of: self.state, using: self.http) else {
            return false
        }
        return status.regions.contains { region in
            (region.lateRequests ?? 0) > 0 || region.nodes.contains { $0.asked > 0 }
        }
    }

    /// Returns the last seconds of the timeline as JSON; nil if the cluster does not respond.
    public func fetchTimeline(lastSeconds seconds: UInt64) async -> [UInt8]? {
        await self.fetchRawResponse(SupervisorAPI.timeline, request: .init { $0.last = seconds })
    }

    /// Starts the period over which table usage is measured.
    public func startTrafficMeasurement() async {
        self.trafficSince = self.loop.now
        _ = try? await self.callControlAPI(SupervisorAPI.collectUsage, timeoutMilliseconds: 10_000)
    }

    /// Returns the tables' usage in that period as JSON; nil if the cluster does not respond.
    public func fetchTrafficUsage() async -> [UInt8]? {
        let elapsed = (self.loop.now - self.trafficSince) / 1_000_000
        return await self.fetchRawResponse(
            SupervisorAPI.traffic,
            request: .init { $0.lastMs = elapsed }
        )
    }

    /// Returns a response as it was sent, without parsing it.
    private func fetchRawResponse<Request, Response>(
        _ route: ControlAPI.Route<Request, Response>,
        request: Request
    ) async -> [UInt8]? {
        let request = route.makeRequest(request, port: self.port, timeoutMilliseconds: 10_000)
        let response = try? await self.http.send(request).get()
        return response?.status == 200 ? response?.body : nil
    }
}
