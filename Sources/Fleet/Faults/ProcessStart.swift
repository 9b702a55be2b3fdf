import CommandKit
import EventLoop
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

    /// Starts dead nodes again, waits until they serve and tells them of the faults in force.
    ///
    /// Nobody waits for a region that can never serve again.
    func startAgain(_ nodes: [Int], untilReady: Bool = true) async throws(FaultError) {
        try await self.startProcesses(nodes)
        self.saveState()
        let deadline = self.loop.now + self.options.readyMilliseconds * 1_000_000
        // A node is told of cuts as soon as it answers: it must not talk across them until it is
        // ready.
        var untold = Set(nodes)
        // Who was empty may have been let in since.
        await self.refreshReadiness()
        // One that is left alone by other faults has no majority to be ready with.
        var awaited = nodes.map { self.nodes[$0] }.filter { untilReady && self.mayBeReady($0) }
        while !awaited.isEmpty || !untold.isEmpty {
            for index in untold.sorted() {
                let status = await self.liveness(of: [index])
                // Who refuses, or is too busy to answer, is told again.
                if Self.isAnswer(status[0]), await self.apply(toNodes: [index]).isEmpty {
                    untold.remove(index)
                }
            }
            await self.refreshReadiness()
            // Others may have ended since, and their majority with them.
            awaited = await self.stillStarting(awaited).filter(self.mayBeReady)
            guard !self.isStopping else { throw FaultError("the cluster is stopping") }
            if let dead = nodes.first(where: { self.nodes[$0].condition == .dead }) {
                let ending = self.ending(of: self.nodes[dead])
                throw FaultError(
                    "\(self.nodes[dead].name) exited during startup: \(ending)",
                    hint: self.nodes[dead].isDamaged
                        ? "To \(self.nodes[dead].wayBack)"
                        : "Log: "
                            + (self.nodes[dead].agent.map { "see the agent's output on \($0.host)" }
                                ?? self.directory.nodeLog(self.nodes[dead].name))
                )
            }
            guard self.loop.now < deadline else {
                throw FaultError(
                    "timed out waiting for the nodes to become ready",
                    hint: "Check their progress: atoll status"
                )
            }
            await self.loop.sleep(milliseconds: 20)
        }
        self.saveState()
        for index in nodes where self.plan.process(of: index) == .stopped {
            self.nodes[index].setStopped(true)
        }
        await self.hosts?.tell(nodes)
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
