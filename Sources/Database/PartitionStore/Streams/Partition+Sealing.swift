import GlobalReplication
import Primitives

/// Seals the partitions of a deleted table whose streams remain readable.
extension Partition {
    /// Deletes everything except the stream state and the Raft position.
    mutating func deleteAllExceptStreams(in store: any Store) {
        precondition(self.streams.isSealed, "the stream is sealed before the items are deleted")
        let end = PartitionStoreKeys.upperBound(of: self.id)
        for space in [StoreKeyspace.item, .ledger, .index, .transaction] {
            store.deleteRange(space, from: PartitionStoreKeys.prefix(self.id), to: end)
        }
        self.dropSharedLog(store)
        store.deleteRange(
            .meta,
            from: self.coreKey,
            to: PartitionStoreKeys.raftGroupStateKey(self.id)
        )
        var rest = Partition(
            id: self.id,
            descriptor: self.descriptor,
            range: self.range,
            region: self.region
        )
        rest.appliedIndex = self.appliedIndex
        rest.storeCursor.index = self.storeCursor.index
        rest.newestTimestamp = self.newestTimestamp
        rest.streams = self.streams
        rest.readers = self.readers
        rest.streamed = self.streamed
        rest.isLeading = self.isLeading
        rest.pending.streams = self.pending.streams
        rest.pending.streamedAt = self.pending.streamedAt
        rest.bug = self.bug
        rest.recorder = self.recorder
        // A closed partition stays closed, because its children may already serve.
        rest.stage = self.stage
        rest.pending.stage = self.pending.stage
        rest.dirty = [.readers, .repartition]
        self = rest
    }
}
