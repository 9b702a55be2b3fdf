public import Placement
import Primitives

extension Charter {
    /// Who is in the cluster, and who ever was, as the cores of its nodes are told.
    public var layout: ClusterLayout {
        ClusterLayout(
            regions: self.regionNames,
            members: self.nodes.enumerated().map { id, node in
                ClusterLayout.Member(
                    id: NodeID(UInt16(id)),
                    name: node.name,
                    region: RegionID(UInt8(node.rank)),
                    zone: self.zone(of: node),
                    standing: node.stays ? .member : node.isGone ? .gone : .leaving,
                    isFounder: self.isFounder(node),
                    ringName: node.ringName
                )
            },
            former: self.regions.indices.filter { self.regions[$0].isGone }
                .map { RegionID(UInt8($0)) },
            version: self.version
        )
    }

    /// Those nodes of a region that stand so, as its ring has them.
    public func ringMembers(of region: String, _ standings: [NodeStanding]) -> [RingMember] {
        let rank = self.rank(of: region)
        return self.nodes.enumerated().filter { $1.rank == rank && standings.contains($1.standing) }
            .map {
                RingMember(node: NodeID(UInt16($0)), name: $1.ringName, zone: self.zone(of: $1))
            }
    }
}
