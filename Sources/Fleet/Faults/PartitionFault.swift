import Primitives

/// Cuts the links between two groups of nodes, both ways or one.
public struct PartitionFault: Fault {
    public static let kind = "partition"
    public let title: String
    private let links: [DirectedLink: LinkSettings]

    public init(_ arguments: FaultArguments) throws(FaultError) {
        self.links = try arguments.links(.cut)
        self.title = "partition \(try arguments.sidesText())"
    }

    public func enter(_ id: Int, into plan: inout FaultPlan) {
        plan.links.add(fault: id, self.links)
    }

    public func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try await fleet.inject(id, links: self.links)
    }

    public func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        try await fleet.heal(id, links: Array(self.links.keys))
    }
}
