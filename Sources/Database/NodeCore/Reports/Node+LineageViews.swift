public import Catalog
import DynamoAPI
import GlobalConsensus
import PartitionStore
public import Placement
public import Primitives
import RaftGroups

/// A replica here of a partition that serves a table, as this node's copy of the catalog has it.
public struct ServingReplica: Sendable {
    public var id: PartitionID
    public var range: KeyRange
    /// It has what the partition's parents left, and has not closed.
    public var isOpen: Bool
    /// It leads, and takes writes.
    public var isLeader: Bool
    /// Of all its items.
    public var digest: UInt64
}

/// What simulations look at of splits and merges.
extension Node {
    public var partitionMap: PartitionMap { self.catalog.map }
    public var lineage: Lineage { self.catalog.lineage }

    public func servingReplicas(of name: String) -> [ServingReplica] {
        guard let table = self.catalog.table(named: name) else { return [] }
        return self.catalog.partitions(of: table.id).compactMap { partition in
            guard let group = self.groups[partition: partition.id] else { return nil }
            return ServingReplica(
                id: partition.id,
                range: partition.range,
                isOpen: group.holdsKeys,
                isLeader: group.takesWrites,
                digest: group.partition.digest.total
            )
        }
    }

    /// Of each replica with a shared log: the last entry on record, and what its voter takes for
    /// committed.
    public func sharedLogs(now: Instant) -> [(keys: KeyRange, last: UInt64, commit: UInt64)] {
        self.groups.partitions.compactMap { group in
            guard let log = group?.partition.sharedLog, log.stage != .closed,
                let keys = group?.partition.range
            else { return nil }
            return (keys, log.last.index, group?.voterStatus(now: now)?.commit ?? 0)
        }
    }

    /// The partitions that have taken writes of a table: retired ones, too.
    public func writers(of name: String) -> [PartitionID] {
        self.catalog.table(named: name).map { self.catalog.writers(of: $0.id).map(\.id) } ?? []
    }

    /// What a split or a merge still waits for, in words; nil when none does.
    public var unfinishedSuccession: String? {
        if let succession = self.lineage.underWay.first {
            return "partition \(succession.parents[0].number) is \(succession.phase) for ever"
        }
        for retired in self.lineage.retired {
            let name = "retired partition \(retired.id.number)"
            if retired.owesIndexes { return "\(name) owes indexes" }
            if retired.owesRegions { return "\(name) owes other regions" }
            let triggers = self.catalog.streamedTable(retired.home)?.streamReaders ?? []
            if triggers.count > retired.triggersDone.count { return "\(name) owes a trigger" }
            if self.groups[partition: retired.id]?.partition.itemCount ?? 0 > 0 {
                return "\(name) has items"
            }
        }
        return nil
    }
}
