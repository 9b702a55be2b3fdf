import GlobalReplication
import Primitives

/// What a closed partition leaves its heirs beside its records.
struct Legacy: Equatable, Sendable {
    var newest: Stamp
    var keepsTombstones: Bool
    var inbound: InboundCursors
    var fences: IndexFences
    /// The parent gives these regions all that it had: heirs only send what they change.
    var regions: [Membership]
    /// The same of indexes.
    var indexes: [MaintainedIndex]
    /// The shard that was open until the end, and those who read it.
    var shard: StreamShard?
    var readers: ReaderPlaces
    /// The newest catalog that had a say in its streams.
    var catalog: UInt64
    /// Its log entries, and those of its ancestors.
    var entries: UInt64
    /// Of one that is archived.
    var archiving: Archiving?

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

extension Legacy {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.newest = try Stamp(from: &reader)
        self.keepsTombstones = try reader.bool()
        self.inbound = try InboundCursors(from: &reader)
        self.fences = try IndexFences(from: &reader)
        self.regions = try reader.memberships()
        self.indexes = try reader.list(MaintainedIndex.init(from:))
        self.shard = try reader.bool() ? try StreamShard(from: &reader) : nil
        self.readers = try ReaderPlaces(from: &reader)
        self.catalog = try reader.varint()
        self.entries = try reader.varint()
    }
}

/// How far one parent has come with an heir.
struct Portion: Equatable, Sendable {
    var parent: PartitionID
    var range: KeyRange
    /// Every change up to this entry of the parent's log; zero while items are copied.
    var upTo: UInt64
    /// With the last changes.
    var legacy: Legacy?

    func encode(into writer: inout ByteWriter) {
        writer.partition(self.parent)
        self.range.encode(into: &writer)
        writer.varint(self.upTo)
        // Nothing, a legacy, or since format 14 one of a partition that is archived.
        writer.u8(self.legacy == nil ? 0 : self.legacy?.archiving == nil ? 1 : 2)
        self.legacy?.encode(into: &writer)
        self.legacy?.archiving?.encode(into: &writer)
    }
}

extension Portion {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            parent: try reader.partition(),
            range: try KeyRange(from: &reader),
            upTo: try reader.varint()
        )
        let kind = try reader.u8()
        guard kind <= 2 else { throw DecodingError(offset: reader.offset - 1) }
        if kind > 0 { self.legacy = try Legacy(from: &reader) }
        if kind > 1 { self.legacy?.archiving = try Archiving(from: &reader) }
    }
}

extension [Portion] {
    func upTo(_ parent: PartitionID) -> UInt64 { self.first { $0.parent == parent }?.upTo ?? 0 }

    /// Keeps them in the order of their keys, whichever parent is heard first.
    mutating func advance(to portion: Portion) {
        guard portion.upTo > self.upTo(portion.parent) else { return }
        self.removeAll { $0.parent == portion.parent }
        self.append(portion)
        self.sort { $0.range.start < $1.range.start }
    }
}
