public import Primitives

/// One Raft group as the ring sees it.
public struct PlacedGroup: Equatable, Sendable {
    /// See ``PartitionMap/placementToken(table:range:)``.
    public var token: Token
    public var nodes: [NodeID]

    public init(token: Token, nodes: [NodeID]) {
        self.token = token
        self.nodes = nodes
    }
}

/// What moves when a ring becomes another one.
public struct RingChange: Equatable, Sendable {
    /// The replicas of one node.
    public struct Load: Equatable, Sendable {
        public var node: NodeID
        public var before = 0
        public var after = 0
    }

    /// All that there are afterwards.
    public var replicas = 0
    /// Replicas that have to be filled.
    public var moves = 0
    /// How many would be if every node had exactly its share, before and after.
    public var ideal: Int
    /// Of the nodes of both rings, by node.
    public var loads: [Load]

    public init(
        _ groups: [PlacedGroup],
        from before: HashRing,
        to after: HashRing,
        replicationFactor: Int
    ) {
        let nodes = Set((before.members + after.members).map(\.node)).sorted()
        let places = Dictionary(uniqueKeysWithValues: zip(nodes, nodes.indices))
        self.loads = nodes.map { Load(node: $0) }
        let had = Self.shares(before, copies: replicationFactor)
        let gained = Self.shares(after, copies: replicationFactor).reduce(0) { sum, share in
            sum + max(0, share.value - had[share.key, default: 0])
        }
        self.ideal = (gained * groups.count + Self.whole / 2) / Self.whole
        for group in groups {
            let wanted = after.replicas(for: group.token, count: replicationFactor)
            self.replicas += wanted.count
            self.moves += wanted.count { !group.nodes.contains($0) }
            for place in group.nodes.compactMap({ places[$0] }) { self.loads[place].before += 1 }
            for place in wanted.compactMap({ places[$0] }) { self.loads[place].after += 1 }
        }
    }

    /// A replica of every group.
    private static let whole = 1_000_000_000

    /// Equal shares, as far as zones allow: while they last each has one copy at most, and where
    /// they do not, one at least.
    private static func shares(_ ring: HashRing, copies: Int) -> [NodeID: Int] {
        let copies = min(copies, ring.members.count)
        var zones = Array(Dictionary(grouping: ring.members, by: \.zone).values)
        let isCeiling = zones.count >= copies
        // Those first that meet the bound first; zones of one size get the same in any order.
        zones.sort { isCeiling ? $0.count > $1.count : $0.count < $1.count }
        var (left, nodesLeft) = (copies * Self.whole, ring.members.count)
        var shares: [NodeID: Int] = [:]
        for zone in zones {
            let even = left * zone.count / nodesLeft
            let share = isCeiling ? min(even, Self.whole) : max(even, Self.whole)
            for member in zone { shares[member.node] = share / zone.count }
            left -= share
            nodesLeft -= zone.count
        }
        return shares
    }
}
