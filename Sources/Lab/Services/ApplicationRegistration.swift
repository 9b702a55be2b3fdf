import CommandKit
import ControlAPI
import EventLoop
import LabKit
import Primitives

/// An application's leases in a cluster: its status in the supervisor, and its gateway endpoints.
@MainLoop final class ApplicationRegistration {
    /// The first failure that lasted, if any.
    private(set) var problem: String?
    /// The messages with which the callers' roles denied requests, by the callers' names.
    private(set) var denials: [String: [String]] = [:]
    private let cluster: TestClusterHandle
    private let run = String(UInt64.random(in: 1 ... .max), radix: 36)
    private var callers: [GatewayAPI.Caller] = []
    private var isRegistered = false
    private var syncCount = 0
    private var taskCount = 0
    /// Notified when the registration ends.
    private let ending: ChangeNotifier
    private var loop: EventLoop { self.cluster.loop }

    private static let timeout: Nanoseconds = .milliseconds(ApplicationStatus.leaseMilliseconds)

    init(_ cluster: TestClusterHandle) {
        self.cluster = cluster
        self.ending = ChangeNotifier(on: cluster.loop)
    }

    /// Keeps sending `status` and applying the response, until ``unregister()``.
    func register(
        status: @escaping @MainLoop () -> ApplicationStatus,
        apply: @escaping @MainLoop (ApplicationDesiredState) async -> Void
    ) async throws(ClusterError) {
        await apply(try await self.sync(status()))
        self.isRegistered = true
        self.keepRunning("the services may have missed a fault") { () async throws(ClusterError) in
            await apply(try await self.sync(status()))
            self.syncCount += 1
        }
        self.keepRunning("a service lost its endpoint") { () async throws(ClusterError) in
            for caller in self.callers { _ = try await self.open(caller) }
            guard self.isRegistered else { return }
            await self.ending.wait(until: self.loop.nextTick(every: .seconds(1)))
        }
    }

    /// Waits for a whole exchange with the supervisor that begins after this call.
    func awaitSync() async {
        let count = self.syncCount + 2
        await self.loop.wait(atMost: Self.timeout) {
            self.syncCount >= count || self.cluster.isGone
        }
    }

    /// Returns the port of an endpoint whose requests the history records as `name@region`.
    func openEndpoint(for name: String, in region: String, role: GatewayAPI.CallerRole?)
        async throws(ClusterError) -> UInt16
    {
        var caller = GatewayAPI.Caller()
        caller.role = role
        (caller.run, caller.service, caller.region) = (self.run, name, region)
        let port = try await self.open(caller)
        caller.port = port
        self.callers.append(caller)
        return port
    }

    /// Ends the leases, which expire by themselves if this fails.
    func unregister() async {
        guard self.isRegistered else { return }
        self.isRegistered = false
        self.ending.notify()
        // A request in flight would renew them.
        await self.loop.wait(atMost: Self.timeout) { self.taskCount == 0 }
        _ = try? await self.sync(.init { $0.stopped = true })
        // The responses have the last denials.
        for caller in self.callers where caller.role != nil {
            guard (try? await self.open(caller)) != nil else { break }
        }
        _ = try? await self.cluster.callControlAPI(
            GatewayAPI.closeCallers,
            .init { $0.run = self.run },
            port: self.cluster.state.gatewayPort,
            timeoutMilliseconds: ApplicationStatus.leaseMilliseconds
        )
    }

    private func keepRunning(
        _ consequence: String,
        _ work: @escaping @MainLoop () async throws(ClusterError) -> Void
    ) {
        self.taskCount += 1
        MainLoop.startTask {
            var succeededAt = self.loop.now
            while self.isRegistered {
                var failure: String?
                do throws(ClusterError) { try await work() } catch { failure = error.message }
                if self.problem == nil, self.loop.now > succeededAt + Self.timeout {
                    self.problem = "\(consequence): \(failure ?? "the run stalled")"
                }
                if failure == nil {
                    succeededAt = self.loop.now
                } else {
                    await self.loop.sleep(milliseconds: 100)
                }
            }
            self.taskCount -= 1
        }
    }

    private func sync(_ status: ApplicationStatus) async throws(ClusterError)
        -> ApplicationDesiredState
    {
        var status = status
        status.run = self.run
        return try await self.cluster.callControlAPI(
            SupervisorAPI.syncApplication,
            status,
            timeoutMilliseconds: ApplicationStatus.leaseMilliseconds
        )
    }

    private func open(_ caller: GatewayAPI.Caller) async throws(ClusterError) -> UInt16 {
        let response = try await self.cluster.callControlAPI(
            GatewayAPI.openCaller,
            caller,
            port: self.cluster.state.gatewayPort,
            timeoutMilliseconds: ApplicationStatus.leaseMilliseconds
        )
        // A gateway that has restarted knows no earlier denials.
        if let denials = response.denials, !denials.isEmpty {
            self.denials["\(caller.service)@\(caller.region)"] = denials
        }
        return response.port
    }
}
