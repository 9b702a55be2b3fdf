public import Primitives

/// Some keys of a shard, which consumers are shown as a shard of their own.
///
/// Consumers keep an item's changes in order by reading a shard's parent first, and a shard can
/// name only one. So shards never merge: the heir of a merge goes on with a strand for each of its
/// parents'. Nearly all shards have one strand, of all keys.
public struct ShardStrand: Equatable, Sendable {
    /// Of more the first two become one, and only the first one's parent is named.
    static let countMax = 256
    /// Between the names of two strands: names count milliseconds, and sort.
    static let gap: UInt64 = 1_000_000

    public var keys: KeyRange
    /// When the one before it was opened, which may be forgotten; nil for a stream's first.
    public var parent: WallTime?
    /// The partition of that one, where it is another that was split or merged.
    public var parentPartition: PartitionID?

    func encode(into writer: inout ByteWriter) {
        self.keys.encode(into: &writer)
        writer.optional(self.parent) { $0.u64($1.nanoseconds) }
        writer.optional(self.parentPartition) { $0.partition($1) }
    }
}

extension ShardStrand {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.keys = try KeyRange(from: &reader)
        self.parent = try reader.bool() ? try reader.time() : nil
        self.parentPartition = try reader.optionalVarint().map { PartitionID($0) }
    }
}

extension StreamShard {
    /// The time that names a strand.
    public func openedAt(strand place: Int) -> WallTime {
        WallTime(nanoseconds: self.openedAt.nanoseconds + UInt64(place) * ShardStrand.gap)
    }

    /// The strands that go on with some keys of this shard, which is of another `partition` or of
    /// their own.
    func children(in keys: KeyRange, of partition: PartitionID?) -> [ShardStrand] {
        self.strands.indices.compactMap { place in
            self.strands[place].keys.intersection(keys).map {
                ShardStrand(
                    keys: $0,
                    parent: self.openedAt(strand: place),
                    parentPartition: partition
                )
            }
        }
    }
}
