import Catalog
import DataModel
public import DynamoAPI
public import PartitionStore
import Placement
public import Primitives
import Raft
import RaftGroups

/// The expected and actual contents of an index, over the partitions that one node leads.
///
/// Summed over a region's nodes, the two are equal once the index has caught up: every item with
/// the index's key has exactly one entry.
public struct IndexDigest: Equatable, Sendable {
    public var table: String
    public var index: String
    /// The entries computed from the items of locally led table partitions.
    public var expectedCount: UInt64 = 0
    public var expectedSum: UInt64 = 0
    /// The entries stored in locally led index partitions.
    public var foundCount: UInt64 = 0
    public var foundSum: UInt64 = 0
    /// The number of the `led` table partitions that have no pending index changes.
    public var drained = 0
    public var led = 0

    public var isDrained: Bool { self.drained == self.led }
}

/// A local replica of a global index's partition.
public struct HostedIndexReplica: Sendable {
    public var partition: PartitionID
    public var table: String
    public var index: String
    public var isLeader: Bool
}

extension NodeReporter {
    /// The global indexes of a table by this node's copy of the catalog; nil for an unknown table.
    public func indexRecords(of table: String) -> [IndexRecord]? {
        self.context.catalog.table(named: table)?.options.globals
    }

    /// The partitions of global indexes with a replica here.
    public var hostedIndexReplicas: [HostedIndexReplica] {
        self.context.catalog.visibleTables.flatMap { table in
            table.options.globals.flatMap { index in
                self.context.catalog.partitions(of: index.id).compactMap { partition in
                    guard let group = self.context.groups[partition: partition.id]
                    else { return nil }
                    return HostedIndexReplica(
                        partition: partition.id,
                        table: table.name,
                        index: index.name,
                        isLeader: group.isReadyLeader
                    )
                }
            }
        }
    }

    /// Returns the digests of all global indexes, scanning the items of every locally led
    /// partition.
    public func indexDigests() throws(StoreError) -> [IndexDigest] {
        var found: [IndexDigest] = []
        for table in self.context.catalog.visibleTables {
            for index in table.options.globals {
                var digest = IndexDigest(table: table.name, index: index.name)
                for partition in self.context.catalog.partitions(of: table.id) {
                    guard let group = self.readyLeaderReplica(of: partition.id) else { continue }
                    let local = group.partition
                    let expected = try local.expectedIndexDigest(
                        of: index.definition,
                        in: self.context.turn.store
                    )
                    digest.expectedCount += expected.count
                    digest.expectedSum &+= expected.sum
                    digest.led += 1
                    let progress = group.indexProgress.first { $0.id == index.id }
                    if progress?.isDrained == true { digest.drained += 1 }
                }
                for partition in self.context.catalog.partitions(of: index.id) {
                    guard let local = self.readyLeaderReplica(of: partition.id)?.partition else {
                        continue
                    }
                    digest.foundCount += local.itemCount
                    digest.foundSum &+= local.digest.total
                }
                found.append(digest)
            }
        }
        return found
    }

    private func readyLeaderReplica(of id: PartitionID) -> PartitionReplica? {
        self.context.groups[partition: id].flatMap { $0.isReadyLeader ? $0 : nil }
    }
}
