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
    private var processes: Processes { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }

    /// How long writes made during the comparison may take to replicate.
    private static let timeout: Nanoseconds = .seconds(20)

    /// Checks that a rebalanced region's replicas and leaders are where the hash ring places them.
    func verifyBalance(_ account: RegionRebalanceProgress) -> [Measurement] {
        let report = account.last
        let nodes = self.processes.members.filter { $0.region == account.region }
        func span(_ counts: [Int]) -> String {
            guard let least = counts.min(), let most = counts.max() else { return "unknown" }
            return (least == most ? "\(least)" : "\(least) to \(most)") + " per node"
        }
        let silent = nodes.filter { report.responses[$0.index] == nil }.map(\.name)
        return [
            Measurement(
                "replicas in \(account.region)",
                before: "",
                after: span(nodes.compactMap { report.member($0.index)?.replicas })
                    + (report.isBalanced ? ", balanced" : ", still rebalancing"),
                expected: "balanced according to the hash ring",
                ok: report.isBalanced
            ),
            Measurement(
                "leaders in \(account.region)",
                before: "",
                after: span(nodes.compactMap { report.leaderCount(of: $0.index) })
                    + (report.misplacedLeaders == 0 ? "" : ", \(report.misplacedLeaders) not on the preferred node")
                    + (silent.isEmpty ? "" : "; no response from " + NameList.text(silent, max: 3)),
                expected: "each on its preferred node",
                ok: report.misplacedLeaders == 0 && silent.isEmpty
            ),
        ]
    }

    /// Checks that every replica is in sync and that all regions have the same data.
    func verifyData() async -> [Measurement] {
        let left = await self.telemetry.replicas.remainingProblems(includingLagging: true, self.cluster.resetCommands)
        let absent = self.processes.members.filter { !$0.shouldRespond }.map {
            "\($0.name) does not respond"
        }
        let lacks = left + absent
        let request = ComparisonRequest(regions: Set(self.cluster.regionNames), wait: Self.timeout)
        let report = await self.telemetry.compare(request)
        let tables = DisplayFormat.count(report.tables.count, "table")
        let same =
            self.cluster.regionNames.count == 1
            ? "every partition responds" : "all regions have the same data"
        return [
            Measurement(
                "replicas",
                before: "",
                after: lacks.isEmpty ? "all in sync" : NameList.text(lacks, max: 3),
                expected: "all in sync",
                ok: lacks.isEmpty
            ),
            Measurement(
                "atoll diff",
                before: "",
                after: "\(tables): " + (report.equal ? same : report.result.rawValue),
                expected: same,
                ok: report.equal
            ),
        ]
    }

    /// Probes a sample of the links and reads the clocks that differ from those of `former`.
    func verifyLinksAndClocks(since former: Topology) async -> [Measurement] {
        await self.cluster.changeLock.lock()
        defer { self.cluster.changeLock.unlock() }
        let now = self.cluster.topology
        let nodes = former.nodes.map { Int($0.id.index) }.filter {
            !self.processes.nodes[$0].isGone
        }
        func id(_ index: Int) -> NodeID { NodeID(UInt16(index)) }
        var links: [DirectedLink] = []
        for source in nodes {
            for target in nodes
            where now.linkSettings(from: id(source), to: id(target))
                != former.linkSettings(from: id(source), to: id(target))
            {
                links.append(DirectedLink(from: source, to: target))
            }
        }
        var set = nodes.filter { now.node(id($0)).clock != former.node(id($0)).clock }
        let silent = Set(links.flatMap { [$0.source, $0.target] } + set).filter {
            !self.processes.nodes[$0].shouldRespond
        }
        links.removeAll { silent.contains($0.source) || silent.contains($0.target) }
        set.removeAll(where: silent.contains)
        let prober = self.faults.scheduler.prober
        let linkProbe = Probe("links") { [links] in
            await self.faults.probes.verify(self.faults.probes.sample(of: links))
        }
        var measurements = links.isEmpty ? [] : await prober.measure(linkProbe, of: nil)
        if !silent.isEmpty {
            let names = NameList.text(silent.sorted().map { self.processes.nodes[$0].name }, max: 3)
            measurements.append(Self.unverified("links and clocks", reason: "no response from \(names)"))
        }
        guard !set.isEmpty else { return measurements }
        let clockProbe = Probe("clocks") { [set] in
            await self.faults.probes.verifyClocks(set, former: nil)
        }
        return measurements + (await prober.measure(clockProbe, of: nil))
    }

    private static func unverified(_ what: String, reason: String) -> Measurement {
        Measurement(
            what,
            before: "",
            after: reason,
            expected: "as in the topology file",
            ok: false
        )
    }
}
