import Primitives

/// Numbers the partitions of a cluster that is rebuilt after a power cut.
extension PartitionMap {
    /// The IDs to skip, because the lost end of the catalog's log may have assigned them.
    private static let lostPartitionsMax: UInt64 = 10_000

    /// Creates an empty map that reuses no partition ID, and so no shard ID, of `old`.
    public init(succeeding old: PartitionMap) {
        self.init()
        self.nextPartition = PartitionID(old.nextPartition.number + Self.lostPartitionsMax)
    }
}
