public import Primitives

/// A key range of a shard, which consumers see as a separate shard.
///
/// Consumers preserve per-item order by reading a shard's parent first, and a shard can name only
/// one parent. Shards therefore never merge: a merged partition continues each parent's sub-shards.
/// Most shards have a single sub-shard for all keys.
public struct StreamSubShard: Equatable, Sendable {
    /// The time between consecutive sub-shards, whose sortable names have millisecond resolution.
    static let gap: UInt64 = 1_000_000

    public var keys: KeyRange
    /// The opening time of the parent shard, which may be trimmed; nil for a stream's first shard.
    public var parent: WallTime?
    /// The parent shard's partition, if a split or merge made it a different one.
    public var parentPartition: PartitionID?

    func encode(into writer: inout ByteWriter) {
        self.keys.encode(into: &writer)
        writer.writeOptional(self.parent) { $0.writeU64($1.nanoseconds) }
        writer.writeOptional(self.parentPartition) { $0.writePartitionID($1) }
    }
}

extension StreamSubShard {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.keys = try KeyRange(from: &reader)
        self.parent = try reader.readBool() ? try reader.readWallTime() : nil
        self.parentPartition = try reader.readOptionalVarint().map { PartitionID($0) }
    }
}

extension StreamShard {
    /// Returns the opening time that identifies a sub-shard.
    public func openingTime(ofSubShard index: Int) -> WallTime {
        WallTime(nanoseconds: self.openedAt.nanoseconds + UInt64(index) * StreamSubShard.gap)
    }

    /// Returns the sub-shards that continue this shard within `keys`.
    ///
    /// `partition` is this shard's partition, or nil if the children stay in it.
    func childSubShards(in keys: KeyRange, of partition: PartitionID?) -> [StreamSubShard] {
        self.subShards.indices.compactMap { index in
            self.subShards[index].keys.intersection(keys).map {
                StreamSubShard(
                    keys: $0,
                    parent: self.openingTime(ofSubShard: index),
                    parentPartition: partition
                )
            }
        }
    }
}
