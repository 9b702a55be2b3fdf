import HTTP
import Primitives
import Topology

/// Measures that a cluster is what a change has made it, and that nothing was lost on the way.
@FleetLoop struct ChangeProof {
    let fleet: Supervisor

    /// What is written while the regions are compared may take so long to arrive.
    private static let patience: Nanoseconds = .seconds(20)

    /// Of the regions in which replicas have moved: all lie and are led where the ring wants.
    func balance(_ account: RingAccount) -> [Measurement] {
        let report = account.last
        let nodes = self.fleet.members.filter { $0.region == account.region }
        func span(_ counts: [Int]) -> String {
            guard let least = counts.min(), let most = counts.max() else { return "unknown" }
            return (least == most ? "\(least)" : "\(least) to \(most)") + " a node"
        }
        let leads = nodes.compactMap {
            self.fleet.changes.census.presentVoice(of: $0.index)?.leading
        }
        let silent = nodes.filter { report.answers[$0.index] == nil }.map(\.name)
        return [
            Measurement(
                "replicas in \(account.region)",
                before: "",
                after: span(nodes.compactMap { report.member($0.index)?.replicas })
                    + (report.isAtRest ? ", where the ring wants them" : ", still moving"),
                expected: "where the ring wants them",
                isAsExpected: report.isAtRest
            ),
            Measurement(
                "leaders in \(account.region)",
                before: "",
                after: span(leads.map { Int($0) })
                    + (report.misled == 0 ? "" : ", \(report.misled) not where they should be")
                    + (silent.isEmpty ? "" : "; no answer of " + NameList.text(silent, max: 3)),
                expected: "each where it should be",
                isAsExpected: report.misled == 0 && silent.isEmpty
            ),
        ]
    }

    /// Every copy is whole, and the regions hold the same.
    func data() async -> [Measurement] {
        let left = await self.fleet.copies.leftovers(self.fleet.renewal)
        let absent = self.fleet.members.filter { !$0.answers }.map { "\($0.name) does not answer" }
        let lacks = left + absent
        let request = ComparisonRequest(regions: Set(self.fleet.regionNames), wait: Self.patience)
        let report = await self.fleet.compare(request).body
        let tables = Figures.count(report.list("tables").count, "table")
        let isEqual = report["equal"]?.bool == true
        let same =
            self.fleet.regionNames.count == 1
            ? "every partition answers" : "the regions hold the same"
        return [
            Measurement(
                "copies",
                before: "",
                after: lacks.isEmpty ? "all are whole" : NameList.text(lacks, max: 3),
                expected: "all are whole",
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
        await fleet.faultTurn.enter()
        defer { fleet.faultTurn.leave() }
        let now = fleet.topology
        let nodes = former.nodes.map(\.id).filter { fleet.nodes[Int($0.index)].answers }
        var links: [DirectedLink] = []
        for source in nodes {
            for target in nodes
            where now.linkSettings(from: source, to: target)
                != former.linkSettings(from: source, to: target)
            {
                links.append(DirectedLink(from: Int(source.index), to: Int(target.index)))
            }
        }
        var measurements = links.isEmpty ? [] : await fleet.verify(fleet.sample(of: links))
        let set = nodes.filter { now.node($0).clock != former.node($0).clock }.map { Int($0.index) }
        guard !set.isEmpty else { return measurements }
        do throws(FaultError) {
            measurements += try await fleet.settleClocks(set, set.map { _ in nil })
        } catch {
            measurements +=
                error.measurements.isEmpty
                ? [
                    Measurement(
                        "clocks",
                        before: "",
                        after: error.message,
                        expected: "as the file says",
                        isAsExpected: false
                    )
                ] : error.measurements
        }
        return measurements
    }
}
