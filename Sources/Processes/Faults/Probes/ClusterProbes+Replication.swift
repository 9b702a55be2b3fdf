import ClusterProcesses
import ControlAPI
import FaultModel
import Primitives
import Topology

extension ClusterProbes {
    /// Returns the replication pauses that each node reports; nil if it does not respond.
    func pausedReplication(of nodes: [Int]) async -> [[String]?] {
        await self.statuses(of: nodes).map { $0?.pausedReplication.sorted() }
    }

    func replicationProbe(_ pairs: Set<RegionPair>, _ change: PlanChange) -> Probe {
        Probe("replication") {
            let nodes = self.listening(in: Set(pairs.map(\.source)))
            let regions = nodes.map { Int(self.processes.nodes[$0].node.region.rank) }
            let unmeasured = Set(pairs.map(\.source)).subtracting(regions).sorted().map {
                Measurement.unmeasured("replication of \(self.cluster.topology.regions[$0].name)")
            }
            let after = await self.pausedReplication(of: nodes)
            let measured = nodes.indices.map { index in
                let before = self.pauses(of: regions[index], in: change.former)
                let expected = self.pauses(of: regions[index], in: self.processes.plan)
                return Measurement(
                    self.processes.nodes[nodes[index]].name,
                    before: Self.text(before),
                    after: Self.text(after[index]),
                    expected: Self.text(expected),
                    ok: after[index] == expected,
                    unproved: before == expected ? Measurement.sameAsBefore([]) : nil
                )
            }
            return measured + unmeasured
        }
    }

    /// The pauses of a region, in the form in which its nodes report them.
    private func pauses(of region: Int, in plan: FaultPlan) -> [String] {
        let whole = plan.pausedTargets(of: region).map { self.cluster.topology.regions[$0].name }
        let single = plan.pausedTables(of: region).map { table, target in
            "\(self.cluster.topology.regions[target].name) of \(table)"
        }
        return (whole + single).sorted()
    }

    private static func text(_ paused: [String]?) -> String {
        guard let paused else { return "no answer" }
        return paused.isEmpty
            ? "replicating to all regions" : "paused to \(paused.joined(separator: ", "))"
    }
}
