public import ControlAPI
public import Placement
public import Primitives

/// A region's hash ring with some of its partitions, which it describes for the control API.
public struct PlacedRing {
    public var ring: HashRing
    public var partitions: [(id: UInt64, token: HashToken)]
    private let members: ClusterLayout
    private let replicationFactor: Int

    /// Builds the ring of the nodes that stay, and omits partitions whose position is unknown.
    public init(
        of region: String,
        in layout: ClusterLayout,
        replicationFactor: Int,
        partitions: [SupervisorAPI.PartitionsResponse.Partition]
    ) {
        (self.members, self.replicationFactor) = (layout, replicationFactor)
        let staying = layout.members.filter {
            $0.state == .member && layout.name(of: $0.region) == region
        }
        self.ring = HashRing(staying.map(\.ringMember), tokensPerNode: layout.tokensPerNode)
        self.partitions = partitions.compactMap { partition in
            partition.position.flatMap { HashToken($0, radix: 16) }.map { (partition.id, $0) }
        }
    }

    public var layout: SupervisorAPI.RingLayout {
        let points = Dictionary(grouping: self.ring.allPoints, by: \.node)
        var layout = SupervisorAPI.RingLayout()
        layout.nodes = self.ring.members.map { member in
            .init {
                ($0.name, $0.zone) = (self.name(of: member.node), member.zone)
                $0.points = points[member.node, default: []].map { Self.format($0.token) }
            }
        }
        layout.walks = self.partitions.map { id, token in
            var walk = SupervisorAPI.RingLayout.Walk()
            (walk.partition, walk.position) = (id, Self.format(token))
            walk.replicas = self.ring.walk(from: token, count: self.replicationFactor)
                .map { point in
                    .init {
                        ($0.node, $0.point) = (self.name(of: point.node), Self.format(point.token))
                    }
                }
            return walk
        }
        return layout
    }

    /// Describes the change from another ring to this one; nil if either has no nodes.
    public func describeChange(from former: HashRing) -> SupervisorAPI.RingChange? {
        let (old, new) = (former.members.map(\.node), self.ring.members.map(\.node))
        guard !old.isEmpty, !new.isEmpty else { return nil }
        let comparison = ModuloComparison(
            from: former,
            to: self.ring,
            tokens: self.partitions.map(\.token),
            replicationFactor: self.replicationFactor
        )
        var change = SupervisorAPI.RingChange()
        change.joined = new.filter { !old.contains($0) }.map(self.name)
        change.left = old.filter { !new.contains($0) }.map(self.name)
        change.replicas = comparison.replicas
        change.ring.partsPerMillion = comparison.ringShare
        change.ring.replicas = comparison.ringMoves
        change.modulo.partsPerMillion = comparison.moduloShare
        change.modulo.replicas = comparison.moduloMoves
        return change
    }

    private func name(of node: NodeID) -> String { self.members.member(node).name }

    private static func format(_ token: HashToken) -> String {
        Hex.encode(token, digits: 16)
    }
}
