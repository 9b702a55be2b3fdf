import CommandKit
import EventLoop
import HTTPClient
import Topology

/// Asking processes, and starting dead ones again among the faults that are in force.
extension Supervisor {
    /// Asks nodes for their status, which a stopped process does not answer and a dead one refuses.
    func liveness(of nodes: [Int]) async -> [HTTPResult] {
        await self.http.gather(
            nodes.map { self.nodes[$0] }.map {
                .status(of: $0.port, timeoutMilliseconds: Self.patience(forSilence: $0.isStopped))
            }
        )
    }

    /// How many milliseconds a proof waits for an answer.
    ///
    /// Silence has to be waited out, so it is short; who should answer may be kept from the
    /// processor for a while, and must not be called dead for that.
    static func patience(forSilence isExpected: Bool) -> UInt64 { isExpected ? 400 : 3_000 }

    static func isAnswer(_ result: HTTPResult) -> Bool {
        if case .success = result { true } else { false }
    }

    /// Starts dead nodes, and tries again for those that crash during startup.
    func startWithRetries(_ nodes: [Int], untilReady: Bool) async throws(FaultError) {
        for attempt in 1... {
            do throws(FaultError) {
                return try await self.startAgain(nodes, untilReady: untilReady)
            } catch {
                let dead = self.exitedNodes(except: []).filter { nodes.contains($0.index) }
                guard attempt < Self.startAttemptsMax, dead.contains(where: { !$0.isDamaged })
                else { throw error }
                await self.loop.sleep(milliseconds: 250)
            }
        }
    }

    private static let startAttemptsMax = 3

    /// Starts the dead nodes among these, unless a fault keeps them dead, and awaits their start.
    func startAgain(_ nodes: [Int], untilReady: Bool = true) async throws(FaultError) {
        let processes = nodes.map { self.nodes[$0] }
        while processes.contains(where: { $0.isBeingWiped || $0.condition == .stopping }) {
            guard !self.isStopping else { throw FaultError("the cluster is stopping") }
            await self.loop.sleep(milliseconds: 1)
        }
        for process in processes { process.isDueToStart = false }
        let dead = nodes.filter {
            self.nodes[$0].isDown && !self.nodes[$0].isGone && self.plan.process(of: $0) != .killed
        }
        guard !dead.isEmpty else { return }
        try await self.startProcesses(dead)
        self.saveState()
        // A node that a fault freezes must first receive the plan, and open its port.
        var failure: FaultError?
        do throws(FaultError) {
            try await self.awaitStart(of: dead, untilReady: untilReady)
        } catch {
            failure = error
        }
        let frozen = dead.filter { self.plan.process(of: $0) == .stopped }
        for index in frozen { self.nodes[index].setStopped(true) }
        await self.hosts?.tell(frozen)
        if let failure { throw failure }
    }

    /// Sends starting nodes their settings, and waits until those that can serve do so.
    ///
    /// It stops waiting for a node that a fault kills or freezes in the meantime.
    func awaitStart(of nodes: [Int], untilReady: Bool = true) async throws(FaultError) {
        let deadline = self.loop.now + self.options.readyMilliseconds * 1_000_000
        let starts = nodes.map { (node: self.nodes[$0], at: self.nodes[$0].startedAt) }
        var watched: [NodeProcess] {
            starts.filter { node, startedAt in
                node.startedAt == startedAt && !node.isStopped && !node.isDueToStart
                    && !node.isGone && self.plan.process(of: node.index) != .killed
            }.map(\.node)
        }
        while !watched.isEmpty {
            // A node must not send across a cut, so it gets its settings as soon as it listens.
            for node in watched where !node.hasSettings {
                guard Self.isAnswer(await self.liveness(of: [node.index])[0]) else { continue }
                await self.settings.sendChanges(toNodes: [node.index])
            }
            await self.refreshReadiness()
            let unready = untilReady ? await self.stillStarting(watched) : []
            guard !self.isStopping else { throw FaultError("the cluster is stopping") }
            if let dead = watched.first(where: { $0.condition == .dead }) {
                throw self.startFailure(of: dead)
            }
            // A node that faults leave without a majority cannot become ready.
            let isDone = watched.allSatisfy { node in
                node.hasSettings && !(unready.contains { $0 === node } && self.mayBeReady(node))
            }
            if isDone { return }
            guard self.loop.now < deadline else {
                throw FaultError(
                    "timed out waiting for the nodes to become ready",
                    hint: "Check their progress: atoll status"
                )
            }
            await self.loop.sleep(milliseconds: 20)
        }
    }

    private func startFailure(of node: NodeProcess) -> FaultError {
        let log =
            node.agent.map { "see the agent's output on \($0.host)" }
            ?? self.directory.nodeLog(node.name)
        return FaultError(
            "\(node.name) exited during startup: \(self.ending(of: node))",
            hint: node.isDamaged ? "To \(node.wayBack)" : "Log: \(log)"
        )
    }

    private func startProcesses(_ nodes: [Int]) async throws(FaultError) {
        if let hosts = self.hosts { return try await hosts.start(nodes) }
        do throws(ClusterError) {
            for index in nodes { try self.startProcess(self.nodes[index]) }
        } catch {
            throw FaultError(error.message, hint: error.hint)
        }
    }

    /// The nodes that are not ready and may become so.
    ///
    /// Not those of a region that can never serve again, which shows soon after the start.
    func stillStarting(_ nodes: [NodeProcess]) async -> [NodeProcess] {
        let starting = nodes.filter { $0.condition != .ready && !$0.isDamaged }
        let isLate = starting.contains { self.loop.now - $0.startedAt > 1_000_000_000 }
        guard isLate else { return starting }
        let dead = await self.copies.deadRegions()
        return starting.filter { !dead.contains($0.region) }
    }

    /// Whether a majority of a node's region is meant to run with its disks, and to talk with it.
    func mayBeReady(_ node: NodeProcess) -> Bool {
        let members = self.members.filter {
            $0.region == node.region && self.standing(of: $0) != .joining
        }
        let running = members.filter {
            $0.answers && !$0.isEmpty && self.plan.process(of: $0.index) == nil
        }
        return 2 * running.count > members.count
            && running.allSatisfy { !self.plan.links.isCut(between: node.index, $0.index) }
    }
}
