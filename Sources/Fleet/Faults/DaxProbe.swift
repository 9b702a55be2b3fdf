import CommandKit
import EventLoop
import HTTP

/// What DAX nodes answered before a fault came or went, and the proof of what they do after it.
@FleetLoop final class DaxProbe {
    private struct Sight {
        var pid: Int32?
        var result: HTTPResult

        var text: String {
            switch self.result {
            case .success(let answer):
                let items = answer.json?["items"]?.int.map { " with " + Figures.count($0, "item") }
                return "process \(self.pid ?? 0) responds" + (items ?? "")
            case .failure(let failure): return failure.description
            }
        }
    }

    let nodes: [DaxProcess]
    private let clusters: [DaxCluster]
    private let fleet: Supervisor
    private var before: [Sight] = []
    private var primaries: [String] = []
    private var settledAt: UInt64 = 0

    init(in fleet: Supervisor, where isMeant: (DaxPlan.Node) -> Bool) async {
        self.fleet = fleet
        self.nodes = fleet.dax.nodes.filter { isMeant($0.node) }
        self.clusters = fleet.dax.clusters.filter { $0.plan.nodes.contains(where: isMeant) }
        await fleet.dax.look(at: self.clusters)
        self.primaries = self.clusters.map { $0.primary?.name ?? "none" }
        self.before = await self.look()
    }

    /// Asks at the ports, whatever the keeper believes of the processes.
    private func look() async -> [Sight] {
        let pids = self.nodes.map(\.pid)
        let results = await self.fleet.http.gather(
            self.nodes.map {
                .status(
                    of: $0.port,
                    timeoutMilliseconds: Supervisor.patience(forSilence: $0.isStopped)
                )
            }
        )
        return zip(pids, results).map { Sight(pid: $0, result: $1) }
    }

    /// Brings the processes into the state that the plan of faults says.
    func settle() {
        self.settledAt = self.fleet.loop.now
        guard !self.nodes.isEmpty else { return }
        for node in self.nodes { node.wake() }
        self.fleet.dax.settle()
    }

    /// Holds nodes against the plan, and tells who is the primary once the others agree on one.
    func measure(besides id: Int, areNew: Bool = false) async -> [Measurement] {
        await self.fleet.dax.waitForEnds()
        var problem: String?
        do throws(ClusterError) {
            try await self.fleet.dax.waitUntilServing(self.clusters)
        } catch {
            problem = error.message
        }
        let elapsed = Figures.duration(self.fleet.loop.now - self.settledAt)
        let primaries = zip(self.clusters, self.primaries).map { cluster, before in
            let now = cluster.primary?.name ?? "none"
            let isNew = now != before && cluster.primary != nil
            return Measurement(
                "primary of \(cluster.plan.label)",
                before: before,
                after: problem ?? now + (isNew ? " within \(elapsed)" : ""),
                expected: isNew || problem != nil ? "one primary for all nodes" : "",
                isAsExpected: problem == nil
            )
        }
        let after = await self.look()
        // The control plane may have taken some away meanwhile.
        let present = self.nodes.indices.filter { index in
            self.fleet.dax.nodes.contains { $0 === self.nodes[index] }
        }
        return present.map { self.measure($0, after[$0], besides: id, isNew: areNew) } + primaries
    }

    private func measure(_ index: Int, _ after: Sight, besides id: Int, isNew: Bool) -> Measurement
    {
        let (node, before) = (self.nodes[index], self.before[index])
        let holds = self.fleet.plan.dax.holds(on: node.node)
        // One that was dead is not started while it would be frozen.
        let failure: HTTPFailure? = holds.isEmpty ? nil : node.pid == nil ? .refused : .timedOut
        func matches(_ sight: Sight) -> Bool {
            guard let failure else {
                return Supervisor.isAnswer(sight.result) && !(isNew && sight.pid == before.pid)
            }
            return sight.result == .failure(failure)
        }
        let others = holds.map(\.fault).filter { $0 != id }
        return Measurement(
            node.name,
            before: before.text,
            after: after.text,
            expected: failure?.description ?? (isNew ? "a new process" : "responds"),
            isAsExpected: matches(after),
            unproved: matches(before) ? Measurement.sameAsBefore(others) : nil
        )
    }
}
