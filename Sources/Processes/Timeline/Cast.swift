import Primitives
import Topology

/// Whom a film shows: the nodes and regions that are not gone.
struct Cast: Equatable {
    /// The id of each of the film's nodes.
    let nodes: [Int]
    /// The rank of each of its regions.
    let regions: [Int]

    init(_ topology: Topology) {
        self.nodes = topology.presentRegions.flatMap(\.nodes).map { Int($0.index) }
        self.regions = topology.presentRanks
    }

    /// The film's own places of nodes and regions; those that it does not show are left out.
    func places(of reach: (nodes: [Int], regions: [Int])) -> (nodes: [Int], regions: [Int]) {
        (
            reach.nodes.compactMap(self.nodes.firstIndex),
            reach.regions.compactMap(self.regions.firstIndex)
        )
    }
}
