import CRocksDB
import OperatingSystem
import PartitionStore

/// A RocksDB key: the space byte followed by the key.
struct StoredKey: Comparable {
    let bytes: [UInt8]

    init(_ space: StoreKeyspace, _ key: [UInt8]) {
        // Fill the array in place, because growing it would cost twice as much.
        self.bytes = [UInt8](unsafeUninitializedCapacity: key.count + 1) { buffer, count in
            let raw = UnsafeMutableRawBufferPointer(buffer)
            raw[0] = space.rawValue
            key.withUnsafeBytes {
                UnsafeMutableRawBufferPointer(rebasing: raw[1...]).copyMemory(from: $0)
            }
            count = key.count + 1
        }
    }

    private init(bytes: [UInt8]) { self.bytes = bytes }

    /// The key of the last turn written; no space uses the byte 0.
    static let turn = StoredKey(bytes: [0])

    /// The key of the salt from which an encrypted store derives its value keys.
    static let salt = StoredKey(bytes: [0, 1])

    /// Reads this key's raw value, without decrypting it.
    func readRawValue(in database: OpaquePointer, options: OpaquePointer?) throws(StoreError)
        -> [UInt8]?
    {
        let slice = try self.bytes.withUnsafeChars { (key) throws(StoreError) in
            try callRocksDB {
                rocksdb_get_pinned(database, options, key.baseAddress, key.count, $0)
            }
        }
        guard let slice else { return nil }
        defer { rocksdb_pinnableslice_destroy(slice) }
        var length = 0
        let bytes = rocksdb_pinnableslice_value(slice, &length)
        return [UInt8](UnsafeRawBufferPointer(start: bytes, count: length))
    }

    static func < (_ one: StoredKey, _ other: StoredKey) -> Bool {
        let count = min(one.bytes.count, other.bytes.count)
        let order = one.bytes.withUnsafeBytes { one in
            other.bytes.withUnsafeBytes { memcmp(one.baseAddress!, $0.baseAddress!, count) }
        }
        return order == 0 ? one.bytes.count < other.bytes.count : order < 0
    }

    /// Returns whether this equals `StoredKey(space, key)`, without allocating that.
    func equals(keyspace space: StoreKeyspace, key: [UInt8]) -> Bool {
        guard self.bytes.count == key.count + 1, self.bytes[0] == space.rawValue else {
            return false
        }
        return key.isEmpty
            || self.bytes.withUnsafeBytes { memcmp($0.baseAddress! + 1, key, key.count) == 0 }
    }
}
