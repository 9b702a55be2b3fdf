import DataModel
import Groups
import Primitives
import Replication
import Service
import Tables

/// What each kind of request takes, in the service's capacity units.
///
/// Where the size of an item is not at hand, that of its packed bytes stands for it, and the item
/// that a write replaces is not looked at.
extension HeatDesk {
    mutating func read(bytes: Int, isConsistent: Bool, at key: ItemKey?, _ group: GroupReplica) {
        let halfUnits = Capacity.readHalfUnits(bytes: bytes, isConsistent: isConsistent)
        self.count(.read, halfUnits, at: key, group)
    }

    mutating func wrote(bytes: Int, at key: ItemKey, _ group: GroupReplica) {
        self.count(.write, Capacity.writeHalfUnits(bytes: bytes), at: key, group)
    }

    /// A query counts for its partition key as a whole: a cut behind it would not part its heat.
    mutating func queried(
        _ page: Page,
        from key: [UInt8],
        isConsistent: Bool,
        _ group: GroupReplica
    ) {
        let collection = ItemKey(trusted: ItemKey(trusted: key).partitionPrefix)
        self.read(bytes: page.scannedBytes, isConsistent: isConsistent, at: collection, group)
    }

    /// Another region's changes are writes here, as far as their keys are this partition's.
    mutating func tookIn(_ batch: ChangeBatch, _ counts: RemoteCounts, _ group: GroupReplica) {
        guard let range = group.partition?.range else { return }
        for change in batch.changes.prefix(counts.decided ?? .max)
        where change.key.count >= ItemKey.bytesMin && range.contains(change.key)
            && change.ordinal <= counts.cutAt ?? .max
        {
            self.wrote(bytes: change.image?.count ?? 0, at: ItemKey(trusted: change.key), group)
        }
    }

    /// A part of a batch, a scan, a transaction or an index's upkeep.
    mutating func did(_ work: PartitionWork, _ result: WorkResult, _ group: GroupReplica) {
        switch (work, result) {
        case (.read(let keys, let isConsistent), .items(let items)):
            for (key, item) in zip(keys, items) {
                let key = ItemKey(trusted: key)
                self.read(bytes: item?.count ?? 0, isConsistent: isConsistent, at: key, group)
            }
        case (.page(_, let isConsistent), .page(_, _, let bytes)):
            self.read(bytes: bytes, isConsistent: isConsistent, at: nil, group)
        case (.write(_, let writes, _), .written(let count, _)):
            for write in writes.prefix(count) {
                self.wrote(bytes: write.image?.count ?? 0, at: ItemKey(trusted: write.key), group)
            }
        case (.index(let batch), .written):
            for change in batch.changes where change.key.count >= ItemKey.bytesMin {
                self.wrote(bytes: change.image?.count ?? 0, at: ItemKey(trusted: change.key), group)
            }
        case (.transaction(.prepare(let work)), .transaction(.prepared(let answers))),
            (.transaction(.prepare(let work)), .transaction(.refused(let answers))):
            guard let schema = group.partition?.descriptor.schema else { return }
            for (action, answer) in zip(work.actions, answers) {
                self.count(
                    .write,
                    4 * max(1, answer.cost.units),
                    at: try? action.key(schema),
                    group
                )
            }
        case (.transaction(.look(let keys, tellsItems: true)), .transaction(.sights(let sights))):
            for (key, sight) in zip(keys, sights) {
                let bytes = sight?.image?.count ?? 0
                let halfUnits = 2 * Capacity.readHalfUnits(bytes: bytes, isConsistent: true)
                self.count(.read, halfUnits, at: ItemKey(trusted: key), group)
            }
        default: break
        }
    }

    private mutating func count(
        _ use: HeatMeter.Use,
        _ halfUnits: Int,
        at key: ItemKey?,
        _ group: GroupReplica
    ) {
        self.meters.count(use, halfUnits: halfUnits, at: key, of: group.id, slot: group.slot)
    }
}
