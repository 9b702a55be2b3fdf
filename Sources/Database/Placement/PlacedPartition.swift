public import Primitives

/// A range of one table's keys and the nodes that replicate it.
public struct PlacedPartition: Hashable, Sendable {
    public var id: PartitionID
    /// The key range, which never changes; splits and merges create child partitions.
    public var range: KeyRange
    /// In ring order, turned so that the preferred leader comes first; nodes are distinct.
    public var replicas: [ReplicaID]
    /// How many splits and merges led to it; zero for one that was placed with its table.
    public var generation: UInt32

    public init(id: PartitionID, range: KeyRange, replicas: [ReplicaID], generation: UInt32 = 0) {
        self.id = id
        self.range = range
        self.replicas = replicas
        self.generation = generation
    }

    public var preferredLeader: ReplicaID { self.replicas[0] }

    public func isReplicated(on node: NodeID) -> Bool { self.replicas.contains { $0.node == node } }
}
