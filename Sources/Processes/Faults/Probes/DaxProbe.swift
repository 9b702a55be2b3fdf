import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import HTTPClient

/// Verifies a fault on DAX nodes, and reports which node is the primary afterward.
@MainLoop final class DaxProbe {
    private struct Observation {
        var pid: Int32?
        var result: HTTPResult

        var text: String {
            switch self.result {
            case .success:
                let status = DaxNodeAPI.status.response(self.result)
                let items = status.map { " with " + DisplayFormat.count($0.items, "item") }
                return "process \(self.pid ?? 0) responds" + (items ?? "")
            case .failure(let failure): return failure.description
            }
        }
    }

    private let nodes: [DaxProcess]
    private let clusters: [DaxCluster]
    private let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }
    private let change: PlanChange
    private let before: [(pid: Int32?, isStopped: Bool)]
    private let primaries: [String]

    init(_ change: PlanChange, in processes: Processes, where isTarget: (DaxPlan.Node) -> Bool) {
        self.processes = processes
        self.change = change
        self.nodes = processes.dax.nodes.filter { isTarget($0.node) }
        self.clusters = processes.dax.clusters.filter { $0.plan.nodes.contains(where: isTarget) }
        self.primaries = self.clusters.map { $0.primary?.name ?? "none" }
        self.before = self.nodes.map { ($0.isExiting ? nil : $0.pid, $0.isStopped) }
    }

    /// Returns no probe if there are no nodes; `areNew` expects each to be a new process.
    func probes(areNew: Bool = false) -> [Probe] {
        guard !self.nodes.isEmpty else { return [] }
        let names = NameList.text(self.nodes.map(\.name), max: 3)
        return [Probe(names) { await self.measure(areNew: areNew) }]
    }

    /// Sends a request to each node's port, regardless of the process state on record.
    private func pollNodes() async -> [Observation] {
        let pids = self.nodes.map(\.pid)
        let results = await self.cluster.http.sendAll(
            self.nodes.map {
                DaxNodeAPI.status.request(
                    port: $0.port,
                    timeoutMilliseconds: Processes.probeTimeout(forSilence: $0.isStopped)
                ).onNewConnection
            }
        )
        return zip(pids, results).map { Observation(pid: $0, result: $1) }
    }

    /// Compares the nodes with the plan, and reports the primary once all nodes agree on one.
    private func measure(areNew: Bool) async -> [Measurement] {
        await self.processes.dax.waitForExits()
        var problem: String?
        do throws(ClusterError) {
            try await self.processes.dax.waitUntilServing(self.clusters)
        } catch {
            problem = error.message
        }
        let elapsed = DisplayFormat.duration(self.cluster.loop.now - self.change.at)
        let primaries = zip(self.clusters, self.primaries).map { cluster, before in
            let now = cluster.primary?.name ?? "none"
            let isNew = now != before && cluster.primary != nil
            return Measurement(
                "primary of \(cluster.plan.label)",
                before: before,
                after: problem ?? now + (isNew ? " within \(elapsed)" : ""),
                expected: isNew || problem != nil ? "one primary for all nodes" : "",
                ok: problem == nil
            )
        }
        let after = await self.pollNodes()
        // The DAX control plane may have removed nodes in the meantime.
        let present = self.nodes.indices.filter { index in
            self.processes.dax.nodes.contains { $0 === self.nodes[index] }
        }
        return present.map { self.measure($0, after[$0], isNew: areNew) } + primaries
    }

    private func measure(_ index: Int, _ after: Observation, isNew: Bool) -> Measurement {
        let (node, before) = (self.nodes[index], self.before[index])
        let holds = self.processes.plan.dax.entries(on: node.node)
        // A dead node is not started while a fault would freeze it.
        let failure: HTTPFailure? = holds.isEmpty ? nil : node.pid == nil ? .refused : .timedOut
        let former: HTTPFailure? = before.pid == nil ? .refused : before.isStopped ? .timedOut : nil
        let responds = Processes.isResponse(after.result) && !(isNew && after.pid == before.pid)
        let others = holds.map(\.fault).filter { $0 != self.change.fault }
        return Measurement(
            node.name,
            before: ProcessEffect.stateText(pid: before.pid, before.isStopped),
            after: after.text,
            expected: failure?.description ?? (isNew ? "a new process" : "responds"),
            ok: failure.map { after.result == .failure($0) } ?? responds,
            unproved: former == failure && !isNew ? Measurement.noChangeReason(others) : nil
        )
    }
}
