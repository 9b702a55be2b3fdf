import Catalog
import DataModel
public import DynamoAPI
public import PartitionStore
import Placement
public import Primitives
import Raft
import RaftGroups

/// What the partitions that one node leads ought to have made of an index, and what it holds.
///
/// Summed over the nodes of a region the two are equal once everything is in: every entry follows
/// from one item, and every item with the index's key has an entry.
public struct IndexDigest: Equatable, Sendable {
    public var table: String
    public var index: String
    /// From the items of partitions of the table that are led here.
    public var wantedCount: UInt64 = 0
    public var wantedSum: UInt64 = 0
    /// From partitions of the index that are led here.
    public var foundCount: UInt64 = 0
    public var foundSum: UInt64 = 0
    /// Partitions of the table led here that have nothing under way, and all that are led here.
    public var drained = 0
    public var led = 0

    public var isDrained: Bool { self.drained == self.led }
}

/// A replica here of a partition of a global index.
public struct IndexPlace: Sendable {
    public var partition: PartitionID
    public var table: String
    public var index: String
    public var isLeader: Bool
}

extension Node {
    /// The global indexes of a table by this node's copy of the catalog; nil for an unknown table.
    public func indexRecords(of table: String) -> [IndexRecord]? {
        self.catalog.table(named: table)?.options.globals
    }

    /// The partitions of global indexes with a replica here.
    public var indexPlaces: [IndexPlace] {
        self.catalog.visibleTables.flatMap { table in
            table.options.globals.flatMap { index in
                self.catalog.partitions(of: index.id).compactMap { partition in
                    guard let group = self.groups[partition: partition.id]
                    else { return nil }
                    return IndexPlace(
                        partition: partition.id,
                        table: table.name,
                        index: index.name,
                        isLeader: group.serves
                    )
                }
            }
        }
    }

    /// How a partition that is led here feeds an index, in words.
    public func indexStreamTexts(slot: Int) -> [String] {
        self.groups.partitions[slot]?.indexProgress.map(\.text) ?? []
    }

    /// The digests of all global indexes, as far as this node leads; costs a scan of its items, for
    /// checks.
    ///
    /// - Throws: what the store answered.
    public func indexDigests() throws(StoreError) -> [IndexDigest] {
        var found: [IndexDigest] = []
        for table in self.catalog.visibleTables {
            for index in table.options.globals {
                var digest = IndexDigest(table: table.name, index: index.name)
                for partition in self.catalog.partitions(of: table.id) {
                    guard let group = self.leading(partition.id) else { continue }
                    let local = group.partition
                    let wanted = try local.expectedEntries(of: index.definition, self.turn.store)
                    digest.wantedCount += wanted.count
                    digest.wantedSum &+= wanted.sum
                    digest.led += 1
                    let progress = group.indexProgress.first { $0.id == index.id }
                    if progress?.isDrained == true { digest.drained += 1 }
                }
                for partition in self.catalog.partitions(of: index.id) {
                    guard let local = self.leading(partition.id)?.partition else { continue }
                    digest.foundCount += local.itemCount
                    digest.foundSum &+= local.digest.total
                }
                found.append(digest)
            }
        }
        return found
    }

    private func leading(_ id: PartitionID) -> PartitionReplica? {
        self.groups[partition: id].flatMap { $0.serves ? $0 : nil }
    }
}
