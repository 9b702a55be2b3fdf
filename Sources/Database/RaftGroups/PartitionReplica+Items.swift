public import DataModel
public import GlobalReplication
public import PartitionStore
import Primitives

/// Reads the partition's items and evaluates writes against them.
///
/// The caller must propose an evaluation's result immediately; see `Partition`. The local helpers
/// take the partition `inout` to avoid copying it.
extension PartitionReplica {
    // MARK: Reads

    public func readRecord(_ key: ItemKey, _ turn: inout Turn) throws(StoreError) -> ItemRecord? {
        func read(_ partition: inout Partition) throws(StoreError) -> ItemRecord? {
            try partition.storedRecord(key, turn.store)
        }
        let record = try read(&self.partition)
        turn.recordRead(of: record?.origin)
        return record
    }

    /// Reads a page.
    ///
    /// Tombstones count toward the record limit, so a page can be empty and still have a
    /// continuation key.
    public func readPage(_ read: RangeRead, _ turn: inout Turn) throws(StoreError) -> Page {
        var read = read
        read.recordsMax = turn.settings.pageRecords
        var page = try self.partition.readPage(read, turn.store)
        if turn.settings.bug == .emptyPageEndsQuery, page.count == 0 { page.end = .exhausted }
        if turn.settings.bug == .backwardPageLosesItem, read.reverse, page.end == .limit {
            page.items = page.items.dropLast()
        }
        for origin in page.origins { turn.recordRead(of: origin) }
        return page
    }

    // MARK: Evaluation

    /// Evaluates a client's write, producing a proposal unless it fails or changes nothing.
    public func evaluate(
        _ write: WriteRequest,
        _ turn: inout Turn
    ) throws(WriteError) -> WriteEvaluation {
        func decide(_ partition: inout Partition) throws(WriteError) -> WriteEvaluation {
            try partition.evaluate(write, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Evaluates changes from another region.
    public func evaluate(
        _ batch: ChangeBatch,
        unitsMax: Int = .max,
        _ turn: inout Turn
    ) throws(StoreError) -> RemoteBatchEvaluation {
        func decide(_ partition: inout Partition) throws(StoreError) -> RemoteBatchEvaluation {
            try partition.evaluate(batch, unitsMax: unitsMax, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Evaluates a batch of restored or imported items, or returns nil if the load is already over.
    public func evaluate(
        loading items: [(key: ItemKey, item: Item)],
        _ turn: inout Turn
    ) throws(StoreError) -> Proposal? {
        func decide(_ partition: inout Partition) throws(StoreError) -> Proposal? {
            try partition.evaluate(loading: items, &turn.clocks, turn.store)
        }
        return try decide(&self.partition)
    }

    /// Evaluates changes to this partition of a global index.
    public func evaluate(_ batch: IndexBatch, _ turn: Turn) throws(StoreError) -> BatchEvaluation {
        try self.partition.evaluate(batch, turn.store)
    }
}
