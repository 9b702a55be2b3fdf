public import Primitives

/// One Raft group as the ring sees it.
public struct RaftGroupPlacement: Equatable, Sendable {
    /// See ``PartitionMap/placementToken(table:range:)``.
    public var token: HashToken
    public var nodes: [NodeID]

    public init(token: HashToken, nodes: [NodeID]) {
        self.token = token
        self.nodes = nodes
    }
}

/// The replica movement that a change of the ring causes.
public struct RingChangeImpact: Equatable, Sendable {
    /// The replicas of one node.
    public struct NodeReplicaCounts: Equatable, Sendable {
        public var node: NodeID
        public var before = 0
        public var after = 0
    }

    /// The total number of replicas after the change.
    public var replicas = 0
    /// Replicas that have to be filled.
    public var moves = 0
    /// The number of moves if every node had exactly its share before and after.
    public var ideal: Int
    /// The replica counts of all nodes on either ring, sorted by node.
    public var loads: [NodeReplicaCounts]

    public init(
        _ groups: [RaftGroupPlacement],
        from before: HashRing,
        to after: HashRing,
        replicationFactor: Int
    ) {
        let nodes = Set((before.members + after.members).map(\.node)).sorted()
        let indexes = Dictionary(uniqueKeysWithValues: zip(nodes, nodes.indices))
        self.loads = nodes.map { NodeReplicaCounts(node: $0) }
        let had = Self.idealReplicaSharePerNode(before, copies: replicationFactor)
        let gained = Self.idealReplicaSharePerNode(after, copies: replicationFactor).reduce(0) {
            sum,
            share in
            sum + max(0, share.value - had[share.key, default: 0])
        }
        self.ideal = (gained * groups.count + Self.fullShare / 2) / Self.fullShare
        for group in groups {
            let wanted = after.replicas(for: group.token, count: replicationFactor)
            self.replicas += wanted.count
            self.moves += wanted.count { !group.nodes.contains($0) }
            for index in group.nodes.compactMap({ indexes[$0] }) { self.loads[index].before += 1 }
            for index in wanted.compactMap({ indexes[$0] }) { self.loads[index].after += 1 }
        }
    }

    /// The fixed-point share that stands for one replica of every group.
    static let fullShare = 1_000_000_000

    /// Returns the most even node shares that zones allow.
    ///
    /// Each zone holds at most one replica if there are enough zones, and otherwise at least one.
    static func idealReplicaSharePerNode(_ ring: HashRing, copies: Int) -> [NodeID: Int] {
        let copies = min(copies, ring.members.count)
        var zones = Array(Dictionary(grouping: ring.members, by: \.zone).values)
        let isCeiling = zones.count >= copies
        // Start with the zones that reach the bound first. Order among equal sizes is irrelevant.
        zones.sort { isCeiling ? $0.count > $1.count : $0.count < $1.count }
        var (left, nodesLeft) = (copies * Self.fullShare, ring.members.count)
        var shares: [NodeID: Int] = [:]
        for zone in zones {
            let even = left * zone.count / nodesLeft
            let share = isCeiling ? min(even, Self.fullShare) : max(even, Self.fullShare)
            for member in zone { shares[member.node] = share / zone.count }
            left -= share
            nodesLeft -= zone.count
        }
        return shares
    }
}
