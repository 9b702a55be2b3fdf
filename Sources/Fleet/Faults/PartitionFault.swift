import Primitives

/// Cuts the links between two groups of nodes, both ways or one.
struct PartitionFault: Fault {
    static let kind = "partition"
    let title: String
    private let links: [DirectedLink: LinkSettings]

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.links = try arguments.links(.cut)
        self.title = "partition \(try arguments.sidesText())"
    }

    func enter(_ id: Int, into plan: inout FaultPlan) {
        plan.links.add(fault: id, self.links)
    }

    func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try await fleet.inject(id, links: self.links)
    }

    func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try await fleet.heal(id, links: Array(self.links.keys))
    }
}
