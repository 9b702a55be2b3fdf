import ClusterProcesses
import CommandKit
import ControlAPI
import FaultModel
import Faults
import Primitives
import Telemetry
import Topology

/// Verifies that a membership change reached its target state without losing data.
@MainLoop struct ClusterChangeVerifier {
    let faults: FaultController
    private var telemetry: Telemetry { self.faults.telemetry }
    private var processes: ClusterProcessManager { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }

    /// How long writes made during the comparison may take to replicate.
    private static let timeout: Nanoseconds = .seconds(20)

    /// Checks that a rebalanced region's replicas and leaders are where the hash ring places them.
    func verifyReplicaPlacement(_ rebalance: RegionRebalanceProgress) -> [FaultEffectMeasurement] {
        let report = rebalance.latestReport
        let nodes = self.processes.members.filter { $0.region == rebalance.region }
        func formatCountRange(_ counts: [Int]) -> String {
            guard let least = counts.min(), let most = counts.max() else { return "unknown" }
            return (least == most ? "\(least)" : "\(least) to \(most)") + " per node"
        }
        let silent = nodes.filter { report.responses[$0.index] == nil }.map(\.name)
        return [
            FaultEffectMeasurement(
                "replicas in \(rebalance.region)",
                before: "",
                after: formatCountRange(
                    nodes.compactMap { report.member(withID: $0.index)?.replicas }
                )
                    + (report.isBalanced ? ", as the ring places them" : ", still moving"),
                expected: "each where the ring places it",
                ok: report.isBalanced
            ),
            FaultEffectMeasurement(
                "leaders in \(rebalance.region)",
                before: "",
                after: formatCountRange(nodes.compactMap { report.leaderCount(of: $0.index) })
                    + (report.misplacedLeaders == 0
                        ? "" : ", \(report.misplacedLeaders) not on the preferred node")
                    + (silent.isEmpty
                        ? "" : "; no response from " + NameListFormatter.format(silent, max: 3)),
                expected: "each on its preferred node",
                ok: report.misplacedLeaders == 0 && silent.isEmpty
            ),
        ]
    }

    /// Checks that every replica is in sync and that all regions have the same data.
    func verifyReplicasInSync() async -> [FaultEffectMeasurement] {
        let left = await self.telemetry.replicas.findUnhealthyReplicas(
            includingLagging: true,
            resetCommands: self.cluster.regionResetCommandLine
        )
        let absent = self.processes.members.filter { !$0.shouldRespond }.map {
            "\($0.name) does not respond"
        }
        let lacks = left + absent
        let request = ComparisonRequest(regions: Set(self.cluster.regionNames), wait: Self.timeout)
        let report = await self.telemetry.compareRegions(request)
        let tables = DisplayFormat.pluralize(report.tables.count, "table")
        let same =
            self.cluster.regionNames.count == 1
            ? "every partition responds" : "all regions have the same data"
        return [
            FaultEffectMeasurement(
                "replicas",
                before: "",
                after: lacks.isEmpty ? "all in sync" : NameListFormatter.format(lacks, max: 3),
                expected: "all in sync",
                ok: lacks.isEmpty
            ),
            FaultEffectMeasurement(
                "atoll diff",
                before: "",
                after: "\(tables): " + (report.equal ? same : report.result.rawValue),
                expected: same,
                ok: report.equal
            ),
        ]
    }

    /// Probes a sample of the links and reads the clocks that differ from those of `former`.
    func verifyLinksAndClocks(since former: Topology) async -> [FaultEffectMeasurement] {
        await self.cluster.changeLock.lock()
        defer { self.cluster.changeLock.unlock() }
        let now = self.cluster.topology
        let nodes = former.nodes.map { Int($0.id.index) }.filter {
            !self.processes.nodes[$0].isGone
        }
        func nodeID(_ index: Int) -> NodeID { NodeID(UInt16(index)) }
        var links: [DirectedLink] = []
        for source in nodes {
            for target in nodes
            where now.linkSettings(from: nodeID(source), to: nodeID(target))
                != former.linkSettings(from: nodeID(source), to: nodeID(target))
            {
                links.append(DirectedLink(from: source, to: target))
            }
        }
        var set = nodes.filter { now.node(nodeID($0)).clock != former.node(nodeID($0)).clock }
        let silent = Set(links.flatMap { [$0.source, $0.target] } + set).filter {
            !self.processes.nodes[$0].shouldRespond
        }
        links.removeAll { silent.contains($0.source) || silent.contains($0.target) }
        set.removeAll(where: silent.contains)
        let prober = self.faults.scheduler.prober
        let linkProbe = FaultEffectProbe("links") { [links] in
            await self.faults.probes.verifyLinks(self.faults.probes.sampleLinks(from: links))
        }
        var measurements = links.isEmpty ? [] : await prober.runProbe(linkProbe, of: nil)
        if !silent.isEmpty {
            let names = NameListFormatter.format(
                silent.sorted().map { self.processes.nodes[$0].name },
                max: 3
            )
            measurements.append(
                Self.failedMeasurement("links and clocks", reason: "no response from \(names)")
            )
        }
        guard !set.isEmpty else { return measurements }
        let clockProbe = FaultEffectProbe("clocks") { [set] in
            await self.faults.probes.verifyClocks(set, former: nil)
        }
        return measurements + (await prober.runProbe(clockProbe, of: nil))
    }

    private static func failedMeasurement(_ what: String, reason: String) -> FaultEffectMeasurement
    {
        FaultEffectMeasurement(
            what,
            before: "",
            after: reason,
            expected: "as in the topology file",
            ok: false
        )
    }
}
