import CommandKit
import HTTPClient
import JSON
import Primitives
import Topology

/// Stops the replicators between regions; what is written meanwhile queues and is sent after
/// healing.
struct PauseReplicationFault: Fault {
    static let kind = "pause-replication"
    let title: String
    private let pairs: Set<RegionPair>
    /// None means all.
    private let tables: [String]

    init(_ arguments: FaultArguments) throws(FaultError) {
        let a = try arguments.region("a")
        let hasOther = arguments.json["b"]?.string != nil
        let others =
            hasOther
            ? [try arguments.region("b")]
            : arguments.topology.presentRanks.filter { $0 != a }
        guard !others.contains(a), !others.isEmpty else {
            throw FaultError(
                "replication needs two regions",
                hint: "Specify two different regions."
            )
        }
        var pairs: Set<RegionPair> = []
        for other in others {
            pairs.insert(RegionPair(from: a, to: other))
            if !arguments.flag("oneWay") { pairs.insert(RegionPair(from: other, to: a)) }
        }
        self.pairs = pairs
        let arrow = arguments.flag("oneWay") ? "→" : "⇄"
        let name = arguments.topology.regions[a].name
        let other = hasOther ? try arguments.text("b") : "all others"
        self.tables = arguments.json.texts("tables")
        let only = self.tables.isEmpty ? "" : " of \(NameList.text(self.tables, max: 4))"
        self.title = "pause-replication \(name) \(arrow) \(other)\(only)"
    }

    func enter(_ id: Int, into plan: inout FaultPlan) {
        plan.add(fault: id, pausing: self.pairs, of: self.tables)
    }

    func checkNames(in fleet: Supervisor) async throws(FaultError) {
        let nodes = fleet.sources(of: self.pairs)
        try await NamedTables.check(self.tables, areGlobal: true, at: nodes, in: fleet)
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        [fleet.replicationProbe(self.pairs, change)]
    }
}

extension Supervisor {
    /// The listening nodes whose replicators a pause affects.
    func sources(of pairs: Set<RegionPair>) -> [Int] {
        let regions = Set(pairs.map(\.source))
        return self.nodes.indices.filter {
            self.nodes[$0].isListening && regions.contains(Int(self.nodes[$0].node.region.rank))
        }
    }

    /// The regions to which each node says it sends nothing; nil without an answer.
    func pausedReplication(of nodes: [Int]) async -> [[String]?] {
        await self.liveness(of: nodes).map { result in
            guard case .success(let answer) = result,
                let regions = answer.json?["pausedReplication"]?.array
            else { return nil }
            return regions.compactMap(\.string).sorted()
        }
    }

    func replicationProbe(_ pairs: Set<RegionPair>, _ change: PlanChange) -> Probe {
        Probe("replication") {
            let nodes = self.sources(of: pairs)
            let regions = nodes.map { Int(self.nodes[$0].node.region.rank) }
            let unmeasured = Set(pairs.map(\.source)).subtracting(regions).sorted().map {
                Measurement.unmeasured("replication of \(self.topology.regions[$0].name)")
            }
            let after = await self.pausedReplication(of: nodes)
            let measured = nodes.indices.map { index in
                let before = self.pauses(of: regions[index], in: change.former)
                let expected = self.pauses(of: regions[index], in: self.plan)
                return Measurement(
                    self.nodes[nodes[index]].name,
                    before: Self.text(before),
                    after: Self.text(after[index]),
                    expected: Self.text(expected),
                    isAsExpected: after[index] == expected,
                    unproved: before == expected ? Measurement.sameAsBefore([]) : nil
                )
            }
            return measured + unmeasured
        }
    }

    /// The pauses of a region, in the form in which its nodes report them.
    private func pauses(of region: Int, in plan: FaultPlan) -> [String] {
        let whole = plan.pausedTargets(of: region).map { self.topology.regions[$0].name }
        let single = plan.pausedTables(of: region).map { table, target in
            "\(self.topology.regions[target].name) of \(table)"
        }
        return (whole + single).sorted()
    }

    private static func text(_ paused: [String]?) -> String {
        guard let paused else { return "no answer" }
        return paused.isEmpty
            ? "replicating to all regions" : "paused to \(paused.joined(separator: ", "))"
    }
}
