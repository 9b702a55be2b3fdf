import Placement
import Primitives

extension Topology {
    /// The file's partition count, or that of a small region; format 1 gave it to every table.
    public var partitionsPerTable: Int { self.fixedPartitionCount ?? RingCoverage.partitionsMin }

    /// The partitions that a new table starts with; its stream has one open shard for each.
    ///
    /// Any table can become global, and then has the same count in all its regions. The region that
    /// needs the most partitions therefore decides.
    public var partitionsPerNewTable: Int {
        if self.tables.isImmediate { return 1 }
        if let count = self.fixedPartitionCount { return count }
        let counts = self.presentRegions.map { region in
            RingCoverage.partitionCount(
                for: self.ringMembers(of: region.id),
                replicationFactor: self.replicationFactor
            )
        }
        return counts.max() ?? RingCoverage.partitionsMin
    }

    /// Returns the replicas of each partition in a region: one on each node, up to the factor.
    public func replicaCount(in region: Region) -> Int {
        min(self.replicationFactor, region.nodes.count)
    }
}
