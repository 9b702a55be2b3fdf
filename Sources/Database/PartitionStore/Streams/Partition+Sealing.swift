import GlobalReplication
import Primitives

/// What becomes of a partition whose table was deleted while somebody may still read its streams.
extension Partition {
    /// The table was deleted: nothing stays but the shards, and what consensus goes on with.
    mutating func seal(_ store: any Store) {
        let end = PartitionKeys.end(self.id)
        for space in [Space.item, .ledger, .index, .transaction] {
            store.deleteRange(space, from: PartitionKeys.prefix(self.id), to: end)
        }
        self.dropSharedLog(store)
        store.deleteRange(.meta, from: self.coreKey, to: PartitionKeys.foreign(self.id))
        var rest = Partition(
            id: self.id,
            descriptor: self.descriptor,
            range: self.range,
            region: self.region
        )
        rest.appliedIndex = self.appliedIndex
        rest.settled.index = self.settled.index
        rest.newest = self.newest
        rest.streams = self.streams
        rest.readers = self.readers
        rest.streamed = self.streamed
        rest.isLeading = self.isLeading
        rest.pending.streams = self.pending.streams
        rest.pending.streamedAt = self.pending.streamedAt
        rest.bug = self.bug
        rest.recorder = self.recorder
        // One that was closed stays so: heirs may serve by now.
        rest.stage = self.stage
        rest.pending.stage = self.pending.stage
        rest.dirty = [.readers, .succession]
        self = rest
    }
}
