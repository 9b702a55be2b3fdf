import Primitives

/// Caches the node to try next for partitions that have no local replica.
///
/// A follower rejects work that needs the leader, and a rebuilding replica rejects all work.
/// Without hints, every retry would go to the same replica.
struct LeaderHints {
    /// The size at which the cache is cleared; relearning a hint costs one request.
    private static let countMax = 4_096

    private var nodes: [PartitionID: NodeID] = [:]

    subscript(partition: PartitionID) -> NodeID? { self.nodes[partition] }

    mutating func remove(_ partition: PartitionID) { self.nodes[partition] = nil }

    /// Points the hint at the leader that `node` named, or else at the next reachable replica.
    mutating func recordRejection(
        of partition: PartitionID,
        by node: NodeID,
        leader: NodeID?,
        among replicas: [NodeID]
    ) {
        if self.nodes.count >= Self.countMax { self.nodes.removeAll() }
        if let leader, leader != node, replicas.contains(leader) {
            self.nodes[partition] = leader
        } else {
            let next = replicas.firstIndex(of: node).map { ($0 + 1) % replicas.count }
            self.nodes[partition] = next.map { replicas[$0] }
        }
    }
}
