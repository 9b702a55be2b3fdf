import GlobalReplication
import Primitives

/// The metadata that a closed parent passes to its children with its last records.
struct ParentFinalState: Equatable, Sendable {
    var newest: HybridTimestamp
    var keepsTombstones: Bool
    var inbound: InboundCursors
    var fences: IndexFences
    /// The regions that the parent finishes replicating to, so that children send only their own
    /// writes.
    var regions: [ReplicaMembership]
    /// The global indexes that the parent finishes updating.
    var indexes: [MaintainedIndex]
    /// The shard that was open when the parent closed.
    var shard: StreamShard?
    var readers: ReaderCheckpoints
    /// The newest catalog version that changed the parent's shards.
    var catalog: UInt64
    /// The number of log entries of the parent and its ancestors.
    var entries: UInt64
    /// The archive state, if the parent is archived.
    var archiving: PartitionArchiveState?

    func encode(into writer: inout ByteWriter) {
        self.newest.encode(into: &writer)
        writer.bool(self.keepsTombstones)
        self.inbound.encode(into: &writer)
        self.fences.encode(into: &writer)
        writer.memberships(self.regions)
        writer.list(self.indexes) { $1.encode(into: &$0) }
        writer.optional(self.shard) { $1.encode(into: &$0) }
        self.readers.encode(into: &writer)
        writer.varint(self.catalog)
        writer.varint(self.entries)
    }
}

extension ParentFinalState {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.newest = try HybridTimestamp(from: &reader)
        self.keepsTombstones = try reader.bool()
        self.inbound = try InboundCursors(from: &reader)
        self.fences = try IndexFences(from: &reader)
        self.regions = try reader.memberships()
        self.indexes = try reader.list(MaintainedIndex.init(from:))
        self.shard = try reader.bool() ? try StreamShard(from: &reader) : nil
        self.readers = try ReaderCheckpoints(from: &reader)
        self.catalog = try reader.varint()
        self.entries = try reader.varint()
    }
}

/// The progress of one parent's transfer to a child.
struct ParentTransferProgress: Equatable, Sendable {
    var parent: PartitionID
    var range: KeyRange
    /// The parent's log index up to which all changes are included; zero during the initial copy.
    var upTo: UInt64
    /// Present only with the parent's last batch.
    var finalState: ParentFinalState?

    func encode(into writer: inout ByteWriter) {
        writer.partition(self.parent)
        self.range.encode(into: &writer)
        writer.varint(self.upTo)
        // 0: no final state. 1: final state. 2, since format 14: final state with archive state.
        writer.u8(self.finalState == nil ? 0 : self.finalState?.archiving == nil ? 1 : 2)
        self.finalState?.encode(into: &writer)
        self.finalState?.archiving?.encode(into: &writer)
    }
}

extension ParentTransferProgress {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            parent: try reader.partition(),
            range: try KeyRange(from: &reader),
            upTo: try reader.varint()
        )
        let kind = try reader.u8()
        guard kind <= 2 else { throw DecodingError(offset: reader.offset - 1) }
        if kind > 0 { self.finalState = try ParentFinalState(from: &reader) }
        if kind > 1 { self.finalState?.archiving = try PartitionArchiveState(from: &reader) }
    }
}

extension [ParentTransferProgress] {
    func lastIndex(from parent: PartitionID) -> UInt64 { self.first { $0.parent == parent }?.upTo ?? 0 }

    /// Records a parent's progress, keeping the parents in key order.
    mutating func advance(to progress: ParentTransferProgress) {
        guard progress.upTo > self.lastIndex(from: progress.parent) else { return }
        self.removeAll { $0.parent == progress.parent }
        self.append(progress)
        self.sort { $0.range.start < $1.range.start }
    }
}
