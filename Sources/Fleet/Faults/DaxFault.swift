import CommandKit

/// `kill`, `freeze` or `restart`, as `Kind` says, of nodes of one DAX cluster.
///
/// A node that was killed comes back empty.
struct DaxFault<Kind: Fault>: Fault {
    static var kind: String { Kind.kind }
    let title: String
    var lasts: Bool { Kind.kind != RestartFault.kind }
    private let nodes: [DaxPlan.Node]

    init(_ arguments: FaultArguments) throws(FaultError) {
        let target = try arguments.text("target")
        guard let nodes = arguments.daxNodes() else {
            throw FaultError("\(target) is not a DAX node or cluster")
        }
        guard !arguments.flag("wipe") else {
            throw FaultError(
                "\(target) has no disk to wipe",
                hint: "Omit --wipe: a DAX node always restarts with an empty cache."
            )
        }
        self.nodes = nodes
        self.title = "\(Kind.kind) \(target)"
    }

    func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        let probe = await self.probe(fleet)
        if self.lasts {
            fleet.plan.dax.add(
                fault: id,
                Kind.kind == KillFault.kind ? .killed : .stopped,
                region: self.nodes[0].region,
                nodes: Set(self.nodes.map(\.name))
            )
        } else {
            try self.checkIsFree(in: fleet)
            fleet.filmRestart(of: [])
            for node in probe.nodes {
                fleet.endByRestart(fleet.plan.dax.forgetKills(of: node.name))
                node.kill()
            }
        }
        probe.settle()
        return try await probe.measure(besides: id, areNew: !self.lasts).proven()
    }

    func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        let probe = await self.probe(fleet)
        fleet.plan.remove(fault: id)
        probe.settle()
        return try await probe.measure(besides: id).proven()
    }

    @FleetLoop private func probe(_ fleet: Supervisor) async -> DaxProbe {
        await DaxProbe(in: fleet) { node in self.nodes.contains { $0.name == node.name } }
    }

    /// A restart ends the kills of single nodes, and no other fault.
    @FleetLoop private func checkIsFree(in fleet: Supervisor) throws(FaultError) {
        for node in self.nodes {
            let holds = fleet.plan.dax.holds(on: node)
            guard let hold = holds.first(where: { $0.effect == .stopped || $0.nodes == nil })
            else { continue }
            let state = hold.effect == .stopped ? "frozen" : "down with its region"
            throw FaultError(
                "\(node.name) is \(state) by f\(hold.fault)",
                hint: "Heal that fault first: atoll heal f\(hold.fault)"
            )
        }
    }
}
