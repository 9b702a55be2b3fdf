public import Primitives

/// A node's identity and failure domain on its region's ring.
public struct RingMember: Hashable, Sendable {
    public var node: NodeID
    /// The name that alone determines the node's tokens, so that they survive membership changes
    /// and renumbering.
    public var name: String
    /// Nodes of equal zone share a failure domain; the name means nothing outside the region.
    public var zone: String

    public init(node: NodeID, name: String, zone: String) {
        self.node = node
        self.name = name
        self.zone = zone
    }
}

/// One of the points that a node owns on the ring.
public struct RingPoint: Equatable, Sendable {
    public let token: HashToken
    public let node: NodeID
}

/// The hash circle of one region's nodes: which nodes keep the replicas of what lies at a token.
///
/// Each node owns many points of the circle (virtual nodes), derived from its name only. What lies
/// at a token belongs to the first nodes found clockwise, each in a zone of its own while zones
/// last. A node that joins or leaves therefore moves about 1/N of what the ring places, and no
/// more. The mechanism is that of Dynamo (SOSP 2007, section 4.2, strategy 1) with zones; the real
/// service places partitions otherwise.
public struct HashRing: Equatable, Sendable {
    /// One point of the circle.
    private struct VirtualNode: Hashable, Sendable {
        var token: HashToken
        /// Index into `members`.
        var member: UInt16
    }

    /// Sorted by node.
    public let members: [RingMember]
    public let tokensPerNode: Int
    /// Sorted by token, ties by member.
    private let points: [VirtualNode]
    /// The zone of each member, as a number.
    private let zones: [UInt16]
    private let zoneCount: Int

    /// A ring of `members`, whose nodes must differ.
    public init(_ members: [RingMember], tokensPerNode: Int = PlacementLimits.tokensPerNode) {
        precondition(members.count <= PlacementLimits.membersMax)
        precondition(tokensPerNode >= 1 && tokensPerNode <= PlacementLimits.tokensPerNodeMax)
        let sorted = members.sorted { $0.node < $1.node }
        var points: [VirtualNode] = []
        points.reserveCapacity(sorted.count * tokensPerNode)
        for (index, member) in sorted.enumerated() {
            precondition(index == 0 || sorted[index - 1].node < member.node, "duplicate node")
            let name = Array(member.name.utf8)
            for number in 0..<tokensPerNode {
                let token = XXHash64.hash(name, seed: UInt64(number) &+ 1)
                points.append(VirtualNode(token: token, member: UInt16(index)))
            }
        }
        points.sort { ($0.token, $0.member) < ($1.token, $1.member) }
        self.members = sorted
        self.tokensPerNode = tokensPerNode
        self.points = points
        (self.zones, self.zoneCount) = Self.assignZoneNumbers(sorted)
    }

    /// The first `count` nodes clockwise from `token` in distinct zones.
    ///
    /// When the region has fewer zones than replicas, the walk goes round again and takes the nodes
    /// that were passed over, in the order in which it met them. Fewer than `count` nodes are
    /// returned only when the ring has fewer.
    public func replicas(for token: HashToken, count: Int) -> [NodeID] {
        self.walk(from: token, count: count).map(\.node)
    }

    /// The points at which ``replicas(for:count:)`` finds its nodes, in the same order.
    ///
    /// The walk skips every other point before the farthest of them, because its zone is used.
    public func walk(from token: HashToken, count: Int) -> [RingPoint] {
        precondition(count >= 1)
        let wanted = min(count, self.members.count)
        let zonesWanted = min(wanted, self.zoneCount)
        var chosen: [VirtualNode] = []
        var passedOver: [VirtualNode] = []
        guard wanted > 0 else { return [] }
        let start = self.points.indices.binarySearchFirst { self.points[$0].token >= token }
        for step in 0..<self.points.count {
            let point = self.points[(start + step) % self.points.count]
            guard !chosen.contains(where: { $0.member == point.member }),
                !passedOver.contains(where: { $0.member == point.member })
            else { continue }
            let zone = self.zones[Int(point.member)]
            if chosen.contains(where: { self.zones[Int($0.member)] == zone }) {
                passedOver.append(point)
            } else {
                chosen.append(point)
            }
            let needsOthers = wanted - zonesWanted
            if chosen.count >= zonesWanted && passedOver.count >= needsOthers { break }
        }
        chosen.append(contentsOf: passedOver.prefix(wanted - min(wanted, chosen.count)))
        return chosen.prefix(wanted).map(self.ringPoint)
    }

    /// The points of all nodes, in clockwise order.
    public var allPoints: [RingPoint] { self.points.map(self.ringPoint) }

    private func ringPoint(_ point: VirtualNode) -> RingPoint {
        RingPoint(token: point.token, node: self.members[Int(point.member)].node)
    }

    /// The part of the circle that each node is first for, in parts per million, in node order.
    public func ownershipShares() -> [(node: NodeID, partsPerMillion: UInt32)] {
        guard let last = self.points.last else { return [] }
        // The whole circle is one token more than fits.
        guard self.members.count > 1 else { return [(self.members[0].node, 1_000_000)] }
        var arcs = [UInt64](repeating: 0, count: self.members.count)
        var previous = last.token
        for point in self.points {
            arcs[Int(point.member)] += point.token &- previous  // Wraps at the top of the circle.
            previous = point.token
        }
        return self.members.enumerated().map { index, member in
            let share = arcs[index].multipliedFullWidth(by: 1_000_000)
            return (member.node, UInt32(share.high + (share.low >> 63)))
        }
    }

    private static func assignZoneNumbers(_ members: [RingMember]) -> ([UInt16], count: Int) {
        var names: [String] = []
        var zones: [UInt16] = []
        for member in members {
            if let known = names.firstIndex(of: member.zone) {
                zones.append(UInt16(known))
            } else {
                zones.append(UInt16(names.count))
                names.append(member.zone)
            }
        }
        return (zones, names.count)
    }
}
