import CommandKit

/// `kill`, `freeze` or `restart`, as `Kind` says, of nodes of one DAX cluster.
///
/// A node that was killed comes back empty.
struct DaxFault<Kind: Fault>: Fault {
    static var kind: String { Kind.kind }
    let title: String
    var lasts: Bool { Kind.kind != RestartFault.kind }
    var stopsProcesses: Bool { true }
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

    func enterOnce(_ id: Int, into plan: inout FaultPlan) {
        for node in self.nodes where !self.lasts { plan.dax.forgetKills(of: node.name) }
        plan.dax.add(
            fault: id,
            Kind.kind == FreezeFault.kind ? .stopped : .killed,
            region: self.nodes[0].region,
            nodes: Set(self.nodes.map(\.name))
        )
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        DaxProbe(change, in: fleet) { node in self.nodes.contains { $0.name == node.name } }
            .probes(areNew: !self.lasts)
    }

    /// A restart ends the kills of single nodes, and no other fault.
    func check(in fleet: Supervisor) throws(FaultError) {
        guard !self.lasts else { return }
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
