public import Primitives

/// What a change of nodes moves on the ring, and what it would move with `hash mod N`.
///
/// `hash mod N` numbers the nodes in the order in which they joined, and a replacement keeps its
/// predecessor's number. Replica `k` is on node `(hash + k) mod N`, whatever its zone.
public struct ModuloComparison: Equatable, Sendable {
    /// The share of all hashes whose first node changes on the ring, in parts per million.
    public let ringShare: UInt32
    /// The same share with `hash mod N`.
    public let moduloShare: UInt32
    /// The number of replicas after the change.
    public private(set) var replicas = 0
    /// The replicas that the ring gives to a node that lacks them.
    public private(set) var ringMoves = 0
    /// The same count with `hash mod N`.
    public private(set) var moduloMoves = 0

    /// Compares two rings that have nodes, and counts the replicas of the partitions at `tokens`.
    public init(
        from before: HashRing,
        to after: HashRing,
        tokens: [HashToken],
        replicationFactor: Int
    ) {
        precondition(!before.members.isEmpty && !after.members.isEmpty, "a ring without nodes")
        let old = before.members.map(\.node)
        let new =
            (before.members.compactMap { former in after.members.first { $0.name == former.name } }
            + after.members.filter { node in !before.members.contains { $0.name == node.name } })
            .map(\.node)
        self.ringShare = Self.reassignedShare(from: before.allPoints, to: after.allPoints)
        // Both remainders repeat after this many hashes.
        let period = old.count * new.count
        let reassigned = (0..<period).count { old[$0 % old.count] != new[$0 % new.count] }
        self.moduloShare = UInt32((reassigned * 1_000_000 + period / 2) / period)
        for token in tokens {
            let had = before.replicas(for: token, count: replicationFactor)
            let wanted = after.replicas(for: token, count: replicationFactor)
            self.replicas += wanted.count
            self.ringMoves += wanted.count { !had.contains($0) }
            let hadByModulo = Self.moduloReplicas(for: token, on: old, count: had.count)
            self.moduloMoves += Self.moduloReplicas(for: token, on: new, count: wanted.count)
                .count { !hadByModulo.contains($0) }
        }
    }

    private static func moduloReplicas(for token: HashToken, on nodes: [NodeID], count: Int)
        -> [NodeID]
    {
        let first = Int(token % UInt64(nodes.count))
        return (first..<first + count).map { nodes[$0 % nodes.count] }
    }

    /// Adds up the arcs between the points of both rings that end at different nodes.
    private static func reassignedShare(from old: [RingPoint], to new: [RingPoint]) -> UInt32 {
        var (oldIndex, newIndex) = (0, 0)
        var previous = max(old[old.count - 1].token, new[new.count - 1].token)
        // The unit is 2^20 tokens, so that a million times the whole circle fits in 64 bits.
        var length: UInt64 = 0
        while oldIndex < old.count || newIndex < new.count {
            let oldToken = oldIndex < old.count ? old[oldIndex].token : nil
            let newToken = newIndex < new.count ? new[newIndex].token : nil
            let token = min(oldToken ?? .max, newToken ?? .max)
            if old[oldIndex % old.count].node != new[newIndex % new.count].node {
                length += (token &- previous) >> 20
            }
            previous = token
            if oldToken == token { oldIndex += 1 }
            if newToken == token { newIndex += 1 }
        }
        return UInt32((length * 1_000_000 + 1 << 43) >> 44)
    }
}
