public import Catalog
public import DataModel
public import DynamoAPI
public import PartitionStore
import Placement
public import Primitives
import RaftGroups

/// A table of the node's region.
public struct TableOverview: Sendable {
    public var record: TableRecord
    public var description: TableDescription
    /// A size is nil unless this node leads the partition.
    public var partitions: [(id: PartitionID, size: (items: UInt64, bytes: UInt64)?)]
}

/// Reports tables and items for inspection, without consuming capacity.
extension NodeReporter {
    public func tableOverviews(now: Instant) -> [TableOverview] {
        self.context.catalog.visibleTables.map { table in
            TableOverview(
                record: table,
                description: self.tables.description(of: table, self.context),
                partitions: self.context.catalog.partitions(of: table.id).map { placed in
                    let led = self.localLeaderReplica(of: placed.id, now: now)?.partition
                    return (placed.id, led.map { ($0.itemCount, $0.sizeBytes) })
                }
            )
        }
    }

    /// Returns an item's stored version and those in the log, newest first.
    ///
    /// The result is nil unless this node leads the item's partition.
    public func itemVersions(of key: ItemKey, in table: TableID, now: Instant) throws(StoreError)
        -> (current: ItemRecord?, all: [ItemRecord])?
    {
        guard let placed = self.context.catalog.map.partition(of: table, holding: key.bytes),
            let group = self.localLeaderReplica(of: placed.id, now: now)
        else { return nil }
        let current = try group.partition.readStoredRecord(key, from: self.context.turn.store)
        let query = ItemHistoryQuery(
            partition: placed.id,
            ranges: [KeyBounds(from: key.bytes, to: key.bytes + [0])],
            entriesMax: NodeLimits.historyEntries
        )
        let logged = try query.findChanges(on: group, self.context.catalog, self.context.turn)
            .flatMap { [$0.after, $0.before] }
        var all: [ItemRecord] = []
        for case let record? in [current] + logged where record != all.last { all.append(record) }
        return (current, all)
    }

    private func localLeaderReplica(of id: PartitionID, now: Instant) -> PartitionReplica? {
        guard let group = self.context.groups[partition: id], group.ownsKeys,
            group.isActiveLeader(self.context.turn.peers, now: now)
        else { return nil }
        return group
    }
}
