public import Primitives

/// Chooses the partition count and the ID of a new table, so that every node holds a replica of it.
///
/// The ring places a partition by the hash of its table's ID, so a count alone can only make that
/// likely. The count therefore suits about half of all IDs or more, and each region passes over the
/// IDs that would leave one of its nodes out.
public enum RingCoverage {
    /// The partitions of a table in a region of up to four nodes.
    public static let partitionsMin = 4
    /// The IDs to try for one table; if every second one suits, they practically never all fail.
    static let candidatesMax = 64

    /// Returns the partition count for a region: a power of two, and at least one for each node.
    public static func partitionCount(for members: [RingMember], replicationFactor: Int) -> Int {
        // Only the zones matter, so one point for each node is enough.
        let ring = HashRing(members, tokensPerNode: 1)
        let shares = RingChangeImpact.idealReplicaSharePerNode(ring, copies: replicationFactor)
        // Each node's chance of holding none of `count` partitions. Their sum bounds the chance
        // that any node is left out.
        var chances = shares.values.sorted().map {
            1 - Double($0) / Double(RingChangeImpact.fullShare)
        }
        var count = 1
        while count < max(self.partitionsMin, members.count) || chances.reduce(0, +) > 0.5,
            count < PlacementLimits.partitionsPerTableMax
        {
            count *= 2
            chances = chances.map { $0 * $0 }
        }
        return count
    }

    /// Returns how many IDs, from `first` on, would leave a node without a replica of a table.
    ///
    /// It is zero if no nearby ID uses every node, as for a small table in a region that has grown.
    public static func unsuitableIDCount(
        from first: TableID,
        partitionCount: Int,
        replicationFactor: Int,
        ring: HashRing
    ) -> Int {
        let ranges = KeyRange.splitEvenly(partitionCount)
        let suitable = (0..<self.candidatesMax).first { skipped in
            let table = TableID(first.number + UInt64(skipped))
            let holders = ranges.flatMap { range in
                let token = PartitionMap.placementToken(table: table, range: range)
                return ring.replicas(for: token, count: replicationFactor)
            }
            return Set(holders).count == ring.members.count
        }
        return suitable ?? 0
    }
}
