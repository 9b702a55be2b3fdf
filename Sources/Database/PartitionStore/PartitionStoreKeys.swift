public import DataModel
public import Primitives

/// Builds a partition's store keys, each prefixed with the big-endian partition number.
public enum PartitionStoreKeys {
    /// The kinds of a partition's records in the `meta` keyspace.
    enum MetadataKind: UInt8 {
        case core = 0x01
        case outbound = 0x02
        case inbound = 0x03
        /// The global indexes that the partition maintains.
        case indexes = 0x04
        /// The entry counts and sizes of its local indexes.
        case locals = 0x05
        /// An index partition's ``IndexSourceWatermarks``.
        case fences = 0x06
        case streams = 0x07
        case readers = 0x08
        /// The split or merge state of a parent or child.
        case repartition = 0x09
        /// Since format 14.
        case archiving = 0x0A
        /// Since format 15.
        case sharedLog = 0x0B
        /// The first digest bucket; the others follow, up to 0x7F.
        case digest = 0x40
    }

    /// The first kind in ``StoreKeyspace/meta`` that is not partition metadata.
    static let firstForeignKind: UInt8 = 0x80

    /// Returns the key for the state of a Raft group that is not a data partition.
    public static func raftGroupStateKey(_ group: PartitionID) -> [UInt8] {
        self.prefix(group) + [self.firstForeignKind]
    }

    /// Returns the key of a shared log entry, which sorts after all metadata in
    /// ``StoreKeyspace/meta``.
    static func sharedLogEntryKey(_ partition: PartitionID, index: UInt64) -> [UInt8] {
        self.prefix(partition) + [self.firstForeignKind + 1] + self.bigEndianBytes(index)
    }

    public static func prefix(_ partition: PartitionID) -> [UInt8] {
        self.bigEndianBytes(partition.number)
    }

    /// Returns the exclusive upper bound of the partition's keys.
    public static func upperBound(of partition: PartitionID) -> [UInt8] {
        self.bigEndianBytes(partition.number + 1)
    }

    public static func itemRecordKey(_ partition: PartitionID, _ key: ItemKey) -> [UInt8] {
        self.itemRecordKey(partition, key.bytes)
    }

    public static func itemRecordKey(_ partition: PartitionID, _ key: [UInt8]) -> [UInt8] {
        // `Array(unsafeUninitializedCapacity:)` is slower: it calls unspecialized runtime code.
        var writer = ByteWriter(reserving: 8 + key.count)
        writer.writeU64(partition.number.byteSwapped)
        writer.writeRawBytes(key)
        return writer.bytes
    }

    /// Returns the key of an item collection's size; it uses index number 0, which no local index
    /// has.
    static func collectionSizeKey(_ partition: PartitionID, prefix: [UInt8]) -> [UInt8] {
        self.prefix(partition) + [0] + prefix
    }

    public static func conflictKey(_ partition: PartitionID, number: UInt64) -> [UInt8] {
        self.prefix(partition) + self.bigEndianBytes(number)
    }

    static func metadataKey(_ partition: PartitionID, kind: MetadataKind, offset: Int = 0)
        -> [UInt8]
    {
        var writer = ByteWriter(reserving: 9)
        writer.writeU64(partition.number.byteSwapped)
        writer.writeU8(kind.rawValue + UInt8(offset))
        return writer.bytes
    }

    /// The item key inside a stored key.
    public static func extractItemKey(from key: UnsafeRawBufferPointer) -> ItemKey {
        ItemKey(trusted: Array(UnsafeRawBufferPointer(rebasing: key[8...])))
    }

    public static func bigEndianBytes(_ number: UInt64) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }
}
