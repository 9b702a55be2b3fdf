import CommandKit
import HTTP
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

    func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        let nodes = fleet.sources(of: self.pairs)
        try await NamedTables.check(self.tables, areGlobal: true, at: nodes, in: fleet)
        let before = await fleet.pausedReplication(of: nodes)
        self.enter(id, into: &fleet.plan)
        return try await fleet.settleReplication(nodes, before) + self.unmeasured(nodes, fleet)
    }

    @FleetLoop private func unmeasured(_ heard: [Int], _ fleet: Supervisor) -> [Measurement] {
        let regions = Set(heard.map { Int(fleet.nodes[$0].node.region.rank) })
        return Set(self.pairs.map(\.source)).subtracting(regions).sorted().map {
            .unmeasured("replication of \(fleet.topology.regions[$0].name)")
        }
    }

    func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        let nodes = fleet.sources(of: self.pairs)
        let before = await fleet.pausedReplication(of: nodes)
        fleet.plan.remove(fault: id)
        return try await fleet.settleReplication(nodes, before) + self.unmeasured(nodes, fleet)
    }
}

extension Supervisor {
    /// The nodes that answer and whose replicators a pause concerns.
    func sources(of pairs: Set<RegionPair>) -> [Int] {
        let regions = Set(pairs.map(\.source))
        return self.nodes.indices.filter {
            self.nodes[$0].answers && regions.contains(Int(self.nodes[$0].node.region.rank))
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

    func settleReplication(
        _ nodes: [Int],
        _ before: [[String]?]
    ) async throws(FaultError) -> [Measurement] {
        try await self.enforce(nodes: Set(nodes))
        return try await self.measureReplication(nodes, before)
            .proven(or: "some nodes did not apply the replication change")
    }

    func measureReplication(_ nodes: [Int], _ before: [[String]?]) async -> [Measurement] {
        let after = await self.pausedReplication(of: nodes)
        return nodes.indices.map { index in
            let region = Int(self.nodes[nodes[index]].node.region.rank)
            let whole = self.plan.pausedTargets(of: region).map { self.topology.regions[$0].name }
            let single = self.plan.pausedTables(of: region).map { table, target in
                // Must match the form in which nodes report their paused tables.
                "\(self.topology.regions[target].name) of \(table)"
            }
            let expected = (whole + single).sorted()
            return Measurement(
                self.nodes[nodes[index]].name,
                before: Self.text(before[index]),
                after: Self.text(after[index]),
                expected: Self.text(expected),
                isAsExpected: after[index] == expected,
                unproved: before[index] == expected ? Measurement.sameAsBefore([]) : nil
            )
        }
    }

    private static func text(_ paused: [String]?) -> String {
        guard let paused else { return "no answer" }
        return paused.isEmpty
            ? "replicating to all regions" : "paused to \(paused.joined(separator: ", "))"
    }
}
