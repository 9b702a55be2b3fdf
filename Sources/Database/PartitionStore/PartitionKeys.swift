public import DataModel
public import Primitives

/// Where a partition's records lie: every key begins with the partition's number, big-endian.
public enum PartitionKeys {
    /// A partition's kinds of records in ``Space/meta``.
    enum Kind: UInt8 {
        case core = 0x01
        case outbound = 0x02
        case inbound = 0x03
        /// The global indexes that a partition keeps up.
        case indexes = 0x04
        /// What its local indexes hold.
        case locals = 0x05
        /// What a partition of an index has taken in.
        case fences = 0x06
        case streams = 0x07
        case readers = 0x08
        /// Of a parent or an heir.
        case succession = 0x09
        /// Since format 14.
        case archiving = 0x0A
        /// Since format 15.
        case sharedLog = 0x0B
        /// Plus the number of the bucket, up to 0x7F.
        case digest = 0x40
    }

    /// From here on, kinds of records in ``Space/meta`` are not of partitions.
    static let firstForeignKind: UInt8 = 0x80

    /// A record of a group that has no partition.
    public static func foreign(_ group: PartitionID) -> [UInt8] {
        self.prefix(group) + [self.firstForeignKind]
    }

    /// An entry of a strong table's shared log, in ``Space/meta`` behind all records.
    static func sharedEntry(_ partition: PartitionID, _ index: UInt64) -> [UInt8] {
        self.prefix(partition) + [self.firstForeignKind + 1] + self.bigEndian(index)
    }

    public static func prefix(_ partition: PartitionID) -> [UInt8] {
        self.bigEndian(partition.number)
    }

    /// The first key behind everything of the partition.
    public static func end(_ partition: PartitionID) -> [UInt8] {
        self.bigEndian(partition.number + 1)
    }

    public static func item(_ partition: PartitionID, _ key: ItemKey) -> [UInt8] {
        self.item(partition, key.bytes)
    }

    public static func item(_ partition: PartitionID, _ key: [UInt8]) -> [UInt8] {
        // `Array(unsafeUninitializedCapacity:)` is slower: it calls unspecialized runtime code.
        var writer = ByteWriter(reserving: 8 + key.count)
        writer.u64(partition.number.byteSwapped)
        writer.raw(key)
        return writer.bytes
    }

    /// Where the size of an item collection stands: entries of local indexes begin with 1 and more.
    static func collection(_ partition: PartitionID, _ prefix: [UInt8]) -> [UInt8] {
        self.prefix(partition) + [0] + prefix
    }

    public static func ledger(_ partition: PartitionID, _ number: UInt64) -> [UInt8] {
        self.prefix(partition) + self.bigEndian(number)
    }

    static func meta(_ partition: PartitionID, _ kind: Kind, _ offset: Int = 0) -> [UInt8] {
        var writer = ByteWriter(reserving: 9)
        writer.u64(partition.number.byteSwapped)
        writer.u8(kind.rawValue + UInt8(offset))
        return writer.bytes
    }

    /// The item key inside a stored key.
    public static func itemKey(_ key: UnsafeRawBufferPointer) -> ItemKey {
        ItemKey(trusted: Array(UnsafeRawBufferPointer(rebasing: key[8...])))
    }

    public static func bigEndian(_ number: UInt64) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }
}
