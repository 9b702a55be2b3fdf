import ClusterFiles
public import ClusterProcesses
public import CommandKit
import ControlAPI
import Dashboard
import EventLoop
public import FaultModel
import Primitives
public import Telemetry
import Topology

/// Restarts dead nodes under the active faults, and waits until they can serve.
@MainLoop public struct NodeStarter {
    public let telemetry: Telemetry
    public let settings: FaultSettingsSender
    private var processes: ClusterProcessManager { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }

    /// Starts dead nodes, and tries again for those that crash during startup.
    func startWithRetries(_ nodes: [Int], untilReady: Bool) async throws(FaultError) {
        for attempt in 1... {
            do throws(FaultError) {
                return try await self.restartNodes(nodes, untilReady: untilReady)
            } catch {
                let dead = self.exitedNodes(except: []).filter { nodes.contains($0.index) }
                guard attempt < Self.startAttemptsMax, dead.contains(where: { !$0.hasCorruptData })
                else { throw error }
                await self.cluster.loop.sleep(milliseconds: 250)
            }
        }
    }

    private static let startAttemptsMax = 3

    /// Starts the dead nodes among these, unless a fault keeps them dead, and awaits their start.
    public func restartNodes(_ nodes: [Int], untilReady: Bool = true) async throws(FaultError) {
        let processes = nodes.map { self.processes.nodes[$0] }
        while processes.contains(where: { $0.isBeingWiped || $0.condition == .stopping }) {
            guard !self.cluster.isStopping else { throw FaultError("the cluster is stopping") }
            await self.cluster.loop.sleep(milliseconds: 1)
        }
        for process in processes { process.isDueToStart = false }
        let dead = nodes.filter {
            self.processes.nodes[$0].isDown && !self.processes.nodes[$0].isGone
                && self.processes.plan.processEffect(of: $0) != .killed
        }
        guard !dead.isEmpty else { return }
        try await self.startProcesses(dead)
        self.processes.saveStateOrWarn()
        // A node that a fault freezes must first receive the plan, and open its port.
        var failure: FaultError?
        do throws(FaultError) {
            try await self.awaitStart(of: dead, untilReady: untilReady)
        } catch {
            failure = error
        }
        let frozen = dead.filter { self.processes.plan.processEffect(of: $0) == .stopped }
        for index in frozen { self.processes.nodes[index].setFrozen(true) }
        await self.processes.hosts?.sendCommand(to: frozen)
        if let failure { throw failure }
    }

    /// Restarts crashed nodes when they are due, until the cluster stops.
    public func restartCrashedNodesUntilStopped() async {
        let cluster = self.cluster
        while !cluster.isStopping {
            await cluster.loop.sleep(milliseconds: 250)
            guard self.nodeDueForRestart != nil else { continue }
            await cluster.changeLock.lock()
            defer { cluster.changeLock.unlock() }
            // A heal or a membership change may have handled the node in the meantime.
            guard let node = self.nodeDueForRestart else { continue }
            do throws(FaultError) {
                try await self.restartNodes([node.index], untilReady: false)
                cluster.logEvent("restarted \(node.name)", .node)
                // A node that never becomes ready must not hold the lock.
                MainLoop.startTask { try? await self.awaitStart(of: [node.index]) }
            } catch {
                guard !cluster.isStopping else { return }
                cluster.logEvent("cannot restart \(node.name): \(error.message)", .node)
                let isBackingOff = node.restartAt ?? 0 > cluster.loop.now
                if node.isDown, !node.hasCorruptData, !isBackingOff {
                    node.postponeRestart(now: cluster.loop.now)
                }
            }
        }
    }

    private var nodeDueForRestart: NodeProcess? {
        self.exitedNodes(except: []).first {
            !$0.isBeingWiped && $0.restartAt ?? .max <= self.cluster.loop.now
        }
    }

    /// Sends starting nodes their settings, and waits until those that can serve do so.
    ///
    /// It stops waiting for a node that a fault kills or freezes in the meantime.
    func awaitStart(of nodes: [Int], untilReady: Bool = true) async throws(FaultError) {
        let deadline = self.cluster.loop.now + self.cluster.options.readyMilliseconds * 1_000_000
        let starts = nodes.map {
            (node: self.processes.nodes[$0], at: self.processes.nodes[$0].startedAt)
        }
        var watched: [NodeProcess] {
            starts.filter { node, startedAt in
                node.startedAt == startedAt && !node.isFrozen && !node.isDueToStart
                    && !node.isGone && self.processes.plan.processEffect(of: node.index) != .killed
            }.map(\.node)
        }
        while !watched.isEmpty {
            // A node must not send across a cut, so it gets its settings as soon as it listens.
            for node in watched where !node.hasSettings {
                guard
                    ClusterProcessManager.didRespond(
                        await self.processes.probeLiveness(of: [node.index])[0]
                    )
                else {
                    continue
                }
                await self.settings.sendChanges(toNodes: [node.index])
            }
            let unready = untilReady ? await self.nodesStillStarting(among: watched) : []
            guard !self.cluster.isStopping else { throw FaultError("the cluster is stopping") }
            if let dead = watched.first(where: { $0.condition == .dead }) {
                throw self.makeStartupError(for: dead)
            }
            // A node that faults leave without a majority cannot become ready.
            let isDone = watched.allSatisfy { node in
                node.hasSettings && !(unready.contains { $0 === node } && self.canBecomeReady(node))
            }
            if isDone { return }
            guard self.cluster.loop.now < deadline else {
                throw FaultError(
                    "timed out waiting for the nodes to become ready",
                    hint: "Check their progress: atoll status"
                )
            }
            await self.cluster.loop.sleep(milliseconds: 20)
        }
    }

    private func makeStartupError(for node: NodeProcess) -> FaultError {
        let log =
            node.agent.map { "see the agent's output on \($0.host)" }
            ?? self.cluster.directory.nodeLogPath(node.name)
        return FaultError(
            "\(node.name) exited during startup: \(self.processes.exitDescription(of: node))",
            hint: node.hasCorruptData ? "To \(node.recoveryHint)" : "Log: \(log)"
        )
    }

    private func startProcesses(_ nodes: [Int]) async throws(FaultError) {
        if let hosts = self.processes.hosts { return try await hosts.startNodes(nodes) }
        do throws(ClusterError) {
            for index in nodes { try self.processes.startProcess(self.processes.nodes[index]) }
        } catch {
            throw FaultError(error.message, hint: error.hint)
        }
    }

    /// Returns the nodes that are not ready but may become so.
    ///
    /// A second after the start, it excludes regions that have permanently lost their quorum.
    public func nodesStillStarting(among nodes: [NodeProcess]) async -> [NodeProcess] {
        let starting = nodes.filter { $0.condition != .ready && !$0.hasCorruptData }
        let isLate = starting.contains { self.cluster.loop.now - $0.startedAt > 1_000_000_000 }
        guard isLate else { return starting }
        let dead = await self.telemetry.replicas.permanentlyLostRegions()
        return starting.filter { !dead.contains($0.region) }
    }

    /// Whether a node can write, and a majority of its region runs, has its data and can reach it.
    func canBecomeReady(_ node: NodeProcess) -> Bool {
        guard !self.processes.plan.diskEffect(of: node.index).rejectsWrites else { return false }
        let members = self.processes.members.filter {
            $0.region == node.region && self.cluster.memberState(of: $0) != .joining
        }
        let running = members.filter {
            $0.shouldRespond && !$0.hasEmptyDisk
                && self.processes.plan.processEffect(of: $0.index) == nil
                && !self.processes.plan.diskEffect(of: $0.index).rejectsWrites
        }
        return 2 * running.count > members.count
            && running.allSatisfy {
                !self.processes.plan.links.isCut(between: node.index, and: $0.index)
            }
    }

    /// The nodes that do not run although no fault keeps them dead.
    func exitedNodes(except tried: Set<Int>) -> [NodeProcess] {
        guard !self.cluster.isStopping else { return [] }
        return self.processes.members.filter {
            $0.isDown && !$0.isDueToStart
                && self.processes.plan.processEffect(of: $0.index) != .killed
                && !tried.contains($0.index) && $0.agent?.contactError == nil
        }
    }

    /// Waits up to three seconds for the gateway to reach a region that has a majority.
    func waitUntilGatewayReaches(_ region: Int) async {
        let members = self.cluster.topology.regions[region].nodes.map {
            self.processes.nodes[Int($0.index)]
        }
        guard members.contains(where: { self.canBecomeReady($0) }) else { return }
        let name = self.cluster.topology.regions[region].name
        let deadline = self.cluster.loop.now + 3_000_000_000
        while self.cluster.loop.now < deadline {
            let port = self.cluster.ports.gateway
            let status = await self.cluster.http.call(
                GatewayAPI.status,
                port: port,
                timeoutMilliseconds: 1_000
            )
            let nodes = status?.regions.first { $0.region == name }?.nodes ?? []
            if nodes.contains(where: { $0.health == "healthy" }) { return }
            await self.cluster.loop.sleep(milliseconds: 10)
        }
    }
}
