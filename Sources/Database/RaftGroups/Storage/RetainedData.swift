import GlobalReplication
public import Journaling
import PartitionStore
import Primitives
import Raft

/// The bytes of a node's items, and of its journal by what retains them.
///
/// An entry counts once, for the first of the journal's parts that needs it.
public struct RetainedData: Sendable {
    /// The size of all items and index entries, as DynamoDB counts it.
    public private(set) var items: UInt64 = 0
    public private(set) var replicationBacklog: UInt64 = 0
    public private(set) var stream: UInt64 = 0
    /// The entries that a global index, the archive or a child partition has yet to read.
    public private(set) var otherReaders: UInt64 = 0
    /// The rest of the Raft logs, from which lagging followers catch up.
    public private(set) var followers: UInt64 = 0
    /// The records that only crash recovery needs, until the item store is flushed.
    public private(set) var unflushed: UInt64 = 0

    /// Computes the sizes from the journal's index in memory.
    public init(_ groups: RaftReplicaRegistry, _ storage: NodeStorage) {
        var total: UInt64 = 0
        for case (let group?, let replica) in zip(groups.slots, groups.partitions) {
            var (lowest, counted) = (UInt64.max, UInt64(0))
            func claimBytes(after cursor: UInt64?) -> UInt64 {
                guard let cursor, cursor < lowest else { return 0 }
                let before = counted
                lowest = cursor
                counted = max(before, group.logBytes(after: cursor))
                return counted - before
            }
            if let replica {
                let partition = replica.partition
                self.items += partition.sizeBytes
                self.replicationBacklog += claimBytes(after: replica.backlogCursor)
                self.stream += claimBytes(after: replica.streamLogCursor)
                self.otherReaders += claimBytes(
                    after: replica.feed.lowestLocalCursor(partition, lineage: replica.lineage)
                )
            }
            self.followers += claimBytes(after: group.logBounds.base.index.value)
            total += counted
        }
        self.unflushed = max(total, UInt64(clamping: storage.journal.retainedBytes)) - total
    }
}

extension RaftGroupReplica {
    /// Returns the approximate size of the entries after `index`.
    func logBytes(after index: UInt64) -> UInt64 {
        UInt64(clamping: self.stored.storage.journal.logBytes(of: self.id, after: index))
    }
}

extension PartitionReplica {
    /// The lowest cursor of any other region, or nil if all regions have every change.
    ///
    /// A cursor alone does not show a backlog, because it trails the entries of incoming changes.
    fileprivate var backlogCursor: UInt64? {
        let (partition, regions) = (self.partition, self.destinationRegions)
        let isCaughtUp = regions.allSatisfy {
            partition.replicationCursor(to: $0.region, since: $0.joined)?.totals == partition.totals
        }
        return isCaughtUp ? nil : self.feed.lowestRegionCursor(partition, regions: regions)
    }
}
