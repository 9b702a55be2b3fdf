import Primitives
public import Topology

extension FaultPlan {
    /// Returns the nodes and regions that a fault affects.
    public func affectedTargets(of fault: Int, in topology: Topology) -> (
        nodes: [Int], regions: [Int]
    ) {
        var regions = self.regions(touchedBy: fault)
        let nodes = self.nodes(touchedBy: fault)
        for node in nodes { regions.insert(Int(topology.nodes[node].region.rank)) }
        for hold in self.dax.all where hold.fault == fault {
            if let region = topology.region(named: hold.region) {
                regions.insert(Int(region.id.rank))
            }
        }
        return (nodes.sorted(), regions.sorted())
    }
}
