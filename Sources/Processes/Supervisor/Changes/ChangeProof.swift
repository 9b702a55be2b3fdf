import CommandKit
import JSON
import Primitives
import Topology

/// Measures that a cluster is what a change has made it, and that nothing was lost on the way.
@MainLoop struct ChangeProof {
    let fleet: Supervisor

    /// What is written while the regions are compared may take so long to arrive.
    private static let patience: Nanoseconds = .seconds(20)

    /// Of the regions in which replicas have moved: all lie and are led where the ring wants.
    func balance(_ account: RingAccount) -> [Measurement] {
        let report = account.last
        let nodes = self.fleet.members.filter { $0.region == account.region }
        func span(_ counts: [Int]) -> String {
            guard let least = counts.min(), let most = counts.max() else { return "unknown" }
            return (least == most ? "\(least)" : "\(least) to \(most)") + " per node"
        }
        let silent = nodes.filter { report.answers[$0.index] == nil }.map(\.name)
        return [
            Measurement(
                "replicas in \(account.region)",
                before: "",
                after: span(nodes.compactMap { report.member($0.index)?.replicas })
                    + (report.isAtRest ? ", balanced" : ", still rebalancing"),
                expected: "balanced according to the hash ring",
                isAsExpected: report.isAtRest
            ),
            Measurement(
                "leaders in \(account.region)",
                before: "",
                after: span(nodes.compactMap { report.leads(of: $0.index) })
                    + (report.misled == 0 ? "" : ", \(report.misled) not on the preferred node")
                    + (silent.isEmpty ? "" : "; no response from " + NameList.text(silent, max: 3)),
                expected: "each on its preferred node",
                isAsExpected: report.misled == 0 && silent.isEmpty
            ),
        ]
    }

    /// Every copy is whole, and the regions hold the same.
    func data() async -> [Measurement] {
        let left = await self.fleet.copies.leftovers(withLate: true, self.fleet.renewal)
        let absent = self.fleet.members.filter { !$0.answers }.map { "\($0.name) does not respond" }
        let lacks = left + absent
        let request = ComparisonRequest(regions: Set(self.fleet.regionNames), wait: Self.patience)
        let report = await self.fleet.compare(request).body
        let tables = Figures.count(report.list("tables").count, "table")
        let isEqual = report["equal"]?.bool == true
        let same =
            self.fleet.regionNames.count == 1
            ? "every partition responds" : "all regions have the same data"
        return [
            Measurement(
                "replicas",
                before: "",
                after: lacks.isEmpty ? "all in sync" : NameList.text(lacks, max: 3),
                expected: "all in sync",
                isAsExpected: lacks.isEmpty
            ),
            Measurement(
                "atoll diff",
                before: "",
                after: "\(tables): " + (isEqual ? same : report["result"]?.string ?? "no answer"),
                expected: same,
                isAsExpected: isEqual
            ),
        ]
    }

    /// Probes a sample of the links and reads the clocks that differ from those of `former`.
    func linksAndClocks(since former: Topology) async -> [Measurement] {
        let fleet = self.fleet
        await fleet.changeTurn.enter()
        defer { fleet.changeTurn.leave() }
        let now = fleet.topology
        let nodes = former.nodes.map { Int($0.id.index) }.filter { !fleet.nodes[$0].isGone }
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
            !fleet.nodes[$0].answers
        }
        links.removeAll { silent.contains($0.source) || silent.contains($0.target) }
        set.removeAll(where: silent.contains)
        let prober = fleet.scheduler.prober
        let linkProbe = Probe("links") { [links] in await fleet.verify(fleet.sample(of: links)) }
        var measurements = links.isEmpty ? [] : await prober.measure(linkProbe, of: nil)
        if !silent.isEmpty {
            let names = NameList.text(silent.sorted().map { fleet.nodes[$0].name }, max: 3)
            measurements.append(Self.unproved("links and clocks", "no response from \(names)"))
        }
        guard !set.isEmpty else { return measurements }
        let clockProbe = Probe("clocks") { [set] in await fleet.verifyClocks(set, former: nil) }
        return measurements + (await prober.measure(clockProbe, of: nil))
    }

    private static func unproved(_ what: String, _ reason: String) -> Measurement {
        Measurement(
            what,
            before: "",
            after: reason,
            expected: "as in the topology file",
            isAsExpected: false
        )
    }
}
