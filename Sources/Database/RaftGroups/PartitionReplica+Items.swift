public import DataModel
public import GlobalReplication
public import PartitionStore
import Primitives

/// Reading the partition's items, and deciding what becomes of writes.
///
/// What a decision wants to be proposed is proposed at once; see `Partition`. The partition
/// is passed by reference, because what a class holds is copied first to be asked.
extension PartitionReplica {
    // MARK: Reads

    public func record(_ key: ItemKey, _ turn: inout Turn) throws(StoreError) -> ItemRecord? {
        func read(_ partition: inout Partition) throws(StoreError) -> ItemRecord? {
            try partition.storedRecord(key, turn.store)
        }
        let record = try read(&self.partition)
        turn.shown(record?.origin)
        return record
    }

    /// Reads a page; one that finds only tombstones ends after so many records all the same, and
    /// its key leads on.
    public func page(_ read: RangeRead, _ turn: inout Turn) throws(StoreError) -> Page {
        var read = read
        read.recordsMax = turn.settings.pageRecords
        var page = try self.partition.page(read, turn.store)
        if turn.settings.bug == .emptyPageEndsQuery, page.count == 0 { page.end = .exhausted }
        if turn.settings.bug == .backwardPageLosesItem, read.reverse, page.end == .limit {
            page.items = page.items.dropLast()
        }
        for origin in page.origins { turn.shown(origin) }
        return page
    }

    // MARK: Decisions

    /// Decides a client's write.
    public func evaluate(
        _ write: WriteRequest,
        _ turn: inout Turn
    ) throws(WriteError) -> Evaluated {
        func decide(_ partition: inout Partition) throws(WriteError) -> Evaluated {
            try partition.evaluate(write, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Decides another region's changes.
    public func evaluate(
        _ batch: ChangeBatch,
        unitsMax: Int = .max,
        _ turn: inout Turn
    ) throws(StoreError) -> RemoteEvaluated {
        func decide(_ partition: inout Partition) throws(StoreError) -> RemoteEvaluated {
            try partition.evaluate(batch, unitsMax: unitsMax, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Decides a part of a restore or of an import; nil when it comes too late.
    public func evaluate(
        loading items: [(key: ItemKey, item: Item)],
        _ turn: inout Turn
    ) throws(StoreError) -> Proposal? {
        func decide(_ partition: inout Partition) throws(StoreError) -> Proposal? {
            try partition.evaluate(loading: items, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Decides changes for this partition of an index.
    public func evaluate(_ batch: IndexBatch, _ turn: Turn) throws(StoreError) -> BatchEvaluated {
        try self.partition.evaluate(batch, turn.store)
    }
}
