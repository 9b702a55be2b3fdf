import Primitives

/// Whom to ask for the work of partitions that have no replica on this node, where one refused.
///
/// A replica refuses what only the leader may answer, and everything while it is refilled. Without
/// hints the first one would be asked in vain, again and again.
struct LeaderHints {
    /// Beyond this all are forgotten: they are found out again with one question each.
    private static let countMax = 4_096

    private var nodes: [PartitionID: NodeID] = [:]

    subscript(partition: PartitionID) -> NodeID? { self.nodes[partition] }

    mutating func forget(_ partition: PartitionID) { self.nodes[partition] = nil }

    /// `node` refused: the leader that it names is asked next, or else the one behind it of the
    /// `replicas` that can be reached.
    mutating func refused(
        _ partition: PartitionID,
        by node: NodeID,
        _ leader: NodeID?,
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
