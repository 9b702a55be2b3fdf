import DynamoAPI
public import Placement
public import Primitives

/// With whom the group of a partition is founded, and what becomes of a table whose founders are
/// gone before it serves.
extension Catalog {
    /// The first voters of a partition's group, the same in every copy of the catalog that is as
    /// late as the partition.
    ///
    /// A node that has lost its disk since, or to which the partition has moved, is listed with an
    /// incarnation that it never had, so that it counts in the majority and never answers. A group
    /// founded with it could elect a leader that lacks what the others have acknowledged.
    public func founders(of partition: PlacedPartition) -> [ReplicaID] {
        partition.replicas.map { replica in
            self.isFounder(replica, of: partition.id)
                ? replica : ReplicaID(node: replica.node, incarnation: 0)
        }
    }

    /// Whether too few of its founders are left for a partition to have a leader, unless it had one
    /// in time to take others in; nodes that went off the ring may be silent for good.
    public func isUnfounded(_ partition: PlacedPartition) -> Bool {
        let left = partition.replicas.count {
            self.isFounder($0, of: partition.id) && self.roster.isOnRing($0.node)
        }
        return left <= partition.replicas.count / 2
    }

    /// Places a table anew that is being made, with all its indexes, or some of these alone.
    ///
    /// Some of what they hold may be left: only partitions with other ids, which nobody knows
    /// anything of, are sure to begin with nothing.
    mutating func placeAnew(_ position: Int, _ lost: [TableID], at version: UInt64) -> Change {
        let table = self.tables[position]
        let isWhole = lost.contains(table.id)
        let dropped = isWhole ? [table.id] + table.options.globals.map(\.id) : lost
        var change = TableChange(table: table.id, dropped: dropped)
        for id in dropped { change.partitions += self.displace(id) }
        if isWhole {
            self.tables[position].beginAnew(in: self.region)
            self.addPartitions(of: table.id, count: table.partitionCount)
            change.added = [table.id]
        }
        for place in table.options.globals.indices where !isWhole {
            guard lost.contains(table.options.globals[place].id) else { continue }
            self.tables[position].options.globals[place].id = TableID(0)
        }
        change.added += self.placeIndexes(of: position, at: version)
        self.tables[position].version = version
        return .changed(change)
    }
}
