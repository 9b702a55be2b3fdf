import CRocksDB
import Ciphers
import Journaling
import PartitionStore

/// Encrypts and authenticates each value with its partition's key.
///
/// File encryption alone is not enough: one RocksDB file mixes many tables, and its cipher does not
/// detect tampering.
struct StoredValueEncryptor {
    private let cipher: ValueCipher

    /// Loads the cipher, or returns nil if there are no keys or the database has no value salt.
    init?(of database: OpaquePointer, _ keys: Keychain?) throws(StoreError) {
        guard let keys else { return nil }
        let options = rocksdb_readoptions_create()
        defer { rocksdb_readoptions_destroy(options) }
        guard let salt = try StoredKey.salt.readRawValue(in: database, options: options) else {
            return nil
        }
        self.cipher = ValueCipher(keys, salt: salt)
    }

    /// Creates the cipher of a new database and stores its salt.
    init(beginning database: RocksDatabase, _ keys: Keychain) throws(StoreError) {
        self.cipher = ValueCipher(keys)
        let batch = try RocksBatch()
        batch.put(.salt, self.cipher.salt)
        try database.writeAndFlush(batch)
    }

    func encrypt(_ value: [UInt8], at key: StoredKey) -> [UInt8] {
        self.cipher.encrypt(
            value,
            at: key.bytes,
            partition: key.bytes.withUnsafeBytes(Self.partitionNumber)
        )
    }

    func decrypt(_ sealed: [UInt8], at key: StoredKey) throws(StoreError) -> [UInt8] {
        try sealed.withUnsafeBufferPointer { (sealed) throws(StoreError) in
            try key.bytes.withUnsafeBufferPointer { (key) throws(StoreError) in
                try self.decrypt(UnsafeRawBufferPointer(sealed), at: UnsafeRawBufferPointer(key))
            }
        }
    }

    func decrypt(_ sealed: UnsafeRawBufferPointer, at key: UnsafeRawBufferPointer)
        throws(StoreError) -> [UInt8]
    {
        let partition = Self.partitionNumber(key)
        do throws(KeyError) {
            if let value = try self.cipher.decrypt(sealed, at: key, partition: partition) {
                return value
            }
        } catch {
            throw .io("a record of partition \(partition) is \(error.message)")
        }
        throw .corrupt("a record of partition \(partition) was tampered with; \(rebuildAdvice)")
    }

    /// Returns the partition number, which follows the space byte in every key.
    private static func partitionNumber(_ key: UnsafeRawBufferPointer) -> UInt64 {
        key.dropFirst().prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
