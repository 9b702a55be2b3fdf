import Primitives

/// Cuts the links between two groups of nodes, both ways or one.
struct PartitionFault: LinkFault {
    static let kind = "partition"
    let title: String
    let links: [DirectedLink: LinkSettings]

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.links = try arguments.links(.cut)
        self.title = "partition \(try arguments.sidesText())"
    }
}
