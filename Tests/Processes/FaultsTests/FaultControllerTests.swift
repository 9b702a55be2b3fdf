import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Faults
import Foundation
import Telemetry
import Testing
import Topology

@Suite("The fault controller, without a supervisor or processes") struct FaultControllerTests {
    /// Runs `body` on the components of a two-region cluster whose nodes are all down.
    private func run(_ body: @escaping @MainLoop (FaultController) async throws -> Void) throws {
        let text = "regions: [us-east-1, eu-west-1]\nnetwork: {latency: none}\n"
        let topology = try Topology(yaml: Array(text.utf8), path: "t.yaml")
        let directory = ClusterDirectory(path: "/tmp/atoll-faults-\(UUID().uuidString)")
        let lock = try DirectoryLock.acquire(directory) { "" }
        defer { lock.release() }
        let reader = OfflineNodeReader(membership: { _ in nil }, catalog: { _, _ in (0, []) })
        let admission = try StartupPlan(
            topology,
            cluster: "alone",
            in: directory,
            isFresh: true,
            renewed: [],
            reader
        )
        let parser = ArgumentParser(commands: CommandSpec.parse("up: start a cluster"))
        guard case .run(let command) = try parser.parse(["up"]) else { throw CancellationError() }
        let options = SupervisorOptions(
            cluster: "alone",
            startupPlan: admission,
            lock: lock,
            start: StartCommand(command),
            portOffset: 0
        )
        let ports = try ClusterPorts.makeValidated(topology, offset: 0)
        try MainLoop.run { loop in
            let cluster = ClusterContext(topology, ports, options, style: .plain, on: loop)
            cluster.runState.phase = .ready
            let faults = FaultController(Telemetry(ClusterProcessManager(cluster)))
            await #expect(throws: Never.self) { try await body(faults) }
        }
    }

    private static func partition(_ a: String, _ b: String) -> FaultRequest {
        FaultRequest(.partition(.init { ($0.a, $0.b) = (a, b) }))
    }

    @Test("a link stays cut until the last fault that cuts it is healed") func overlap() throws {
        try self.run { faults in
            let far = faults.processes.nodes.count - 1
            let whole = try await faults.injectFault(Self.partition("us-east-1", "eu-west-1")) {
                true
            }
            let one = try await faults.injectFault(Self.partition("us-east-1-a", "rest")) { true }
            #expect(faults.activeFaults.map(\.id) == [whole.id, one.id])
            #expect(whole.measurements.map(\.unproved).contains("no node there responds"))
            _ = try await faults.healFault(id: whole.id)
            #expect(faults.plan.links.isCut(between: 0, and: far))
            #expect(!faults.plan.links.isCut(between: 1, and: far))
            _ = try await faults.healFault(id: one.id)
            #expect(faults.activeFaults.isEmpty && !faults.plan.links.isCut(between: 0, and: far))
        }
    }

    @Test("a rejected fault leaves nothing behind") func rejection() throws {
        try self.run { faults in
            let kill = FaultRequest(.kill(.init { $0.target = "us-east-1-a" }))
            let error = await #expect(throws: APIError.self) {
                try await faults.injectFault(kill) { true }
            }
            #expect(error?.message == "nothing to kill: the target is not running")
            await #expect(throws: APIError.self) {
                try await faults.injectFault(Self.partition("us-east-1", "rest")) { false }
            }
            #expect(faults.activeFaults.isEmpty && faults.plan.faults.isEmpty)
        }
    }
}
