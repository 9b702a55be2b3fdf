public import Placement
import Primitives

extension ClusterMembership {
    /// The current and former members, in the form that node cores use.
    public var layout: ClusterLayout {
        ClusterLayout(
            regions: self.regionNames,
            members: self.nodes.enumerated().map { id, node in
                ClusterLayout.Member(
                    id: NodeID(UInt16(id)),
                    name: node.name,
                    region: RegionID(UInt8(node.rank)),
                    zone: self.zone(of: node),
                    state: node.stays ? .member : node.isGone ? .gone : .leaving,
                    isInitialMember: self.isInitialMember(node),
                    ringName: node.ringName
                )
            },
            former: self.regions.indices.filter { self.regions[$0].isGone }
                .map { RegionID(UInt8($0)) },
            version: self.version
        )
    }

    /// Returns the ring members of a region that are in one of the given states.
    public func ringMembers(of region: String, in states: [MemberState]) -> [RingMember] {
        let rank = self.regionIndex(named: region)
        return self.nodes.enumerated().filter { $1.rank == rank && states.contains($1.state) }
            .map {
                RingMember(node: NodeID(UInt16($0)), name: $1.ringName, zone: self.zone(of: $1))
            }
    }
}
