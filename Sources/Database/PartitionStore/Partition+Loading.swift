public import DataModel
public import GlobalReplication
import Primitives

/// Filling a table that does not serve yet: from a backup, or from files.
extension Partition {
    /// Decides that items of this partition, each key once, are to be there.
    ///
    /// They come in as another region's would, many in one entry: nothing of them is sent on, and a
    /// region that joins later is given them with all else. Nil once a client has written here: a
    /// part of a load that comes late must not undo that.
    ///
    /// - Throws: what the store answered.
    public func evaluate(
        loading items: [(key: ItemKey, item: Item)],
        _ clocks: inout Clocks,
        _ store: any Store
    ) throws(StoreError) -> Proposal? {
        precondition(self.isLeading, "only a leader decides")
        guard self.pending.totals.changes == 0 || self.bug == .lateLoadOverwrites else {
            return nil
        }
        var winners: [RemoteCommand.Winner] = []
        winners.reserveCapacity(items.count)
        var collections: [[UInt8]: UInt64] = [:]
        for (key, item) in items {
            let stored = try self.latest(key, store).record
            let record = ItemRecord(
                key: key,
                version: VersionVector(clocks.issue()),
                image: item.bytes,
                size: item.size
            )
            let part = try self.indexPart(
                key,
                replacing: stored,
                by: record,
                pending: collections,
                store
            )
            if let bytes = part?.collection { collections[key.partitionPrefix] = bytes }
            let deltas = Deltas(from: stored, to: record)
            winners.append(.init(key: key, deltas: deltas, record: record, index: part))
        }
        let command = RemoteCommand(
            source: self.region,
            epoch: 0,
            ordinal: 0,
            winners: winners,
            conflicts: [],
            committedAt: []
        )
        return Proposal(
            payload: command.encoded,
            changes: winners.map { .init(key: $0.key, record: $0.record) },
            collections: winners.compactMap { Proposal.Collection($0.key, $0.index) }
        )
    }
}
