import DataModel
import GlobalReplication
import Primitives

/// What the leader of an heir, or of a partition of an index, decided about a batch.
public enum BatchEvaluated: Equatable, Sendable {
    /// All of it is in.
    case duplicate
    /// All of it is proposed, but not yet applied: the sender asks again.
    case underWay
    /// Answer once the proposal is applied.
    case proposal(Proposal)
    /// A key or entry of the batch cannot be one of this partition.
    case malformed
}

extension Partition {
    /// Whether all that the table held when the index was made is in here.
    public var hasBackfill: Bool { self.fences.coverAllKeys }

    /// Decides a batch of changes for this partition of an index.
    ///
    /// - Throws: what the store answered.
    public func evaluate(
        _ batch: IndexBatch,
        _ store: any Store
    ) throws(StoreError) -> BatchEvaluated {
        precondition(self.isLeading, "only a leader decides")
        let source = batch.source.number
        var command = IndexCommand(source: source, range: batch.range, upTo: 0)
        switch batch.extent {
        case .changes(let upTo):
            if self.fences.includes(upTo, of: source, batch.range) { return .duplicate }
            if self.pending.fences.includes(upTo, of: source, batch.range) { return .underWay }
            command.upTo = upTo
        case .backfill:
            // What is younger than the backfill is in; only a former leader can still send parts.
            if self.pending.fences.includes(0, of: source, batch.range) { return .duplicate }
        }
        let ahead = self.pending.fences[source]?.ahead
        for change in batch.changes {
            guard change.key.count > 20 else { return .malformed }
            let key = ItemKey(trusted: change.key)
            guard self.range.contains(key.bytes) else { return .malformed }
            if let ahead, command.upTo <= ahead.level(at: key.bytes) { continue }
            let stored = try self.latest(key, store).record
            if case .backfill = batch.extent, let stored, change.stamp <= stored.stamp { continue }
            if change.image == nil, stored == nil { continue }
            if let stored, stored.stamp == change.stamp, change.image != nil { continue }
            var record: ItemRecord?
            if let image = change.image {
                guard let item = try? Item(validating: image) else { return .malformed }
                record = ItemRecord(
                    key: key,
                    version: VersionVector(change.stamp),
                    image: image,
                    size: item.size
                )
            }
            command.entries.append(
                .init(key: key, deltas: Deltas(from: stored, to: record), record: record)
            )
        }
        let changes = command.entries.map { Proposal.Change(key: $0.key, record: $0.record) }
        return .proposal(
            Proposal(
                payload: Command.indexBatch(command).encoded,
                changes: changes,
                fence: command.fence
            )
        )
    }

    mutating func apply(_ command: IndexCommand, _ store: any Store) throws(StoreError) {
        for entry in command.entries {
            try self.count(entry.deltas, entry.key)
            let key = PartitionKeys.item(self.id, entry.key)
            if let record = entry.record {
                store.put(.item, key, record.bytes)
            } else {
                store.delete(.item, key)
            }
        }
        guard let fence = command.fence else { return }
        self.fences.advance(to: fence)
        self.dirty.insert(.fences)
    }
}
