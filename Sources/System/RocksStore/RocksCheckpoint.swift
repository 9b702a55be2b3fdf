import CRocksDB
public import Ciphers
public import PartitionStore
public import Primitives

extension RocksStore {
    /// Starts a checkpoint of the committed data in a new directory.
    ///
    /// It hard-links the SST files, which take no extra space while the store still uses them.
    ///
    /// - Returns: false if another checkpoint is in progress.
    public func beginCheckpoint(to path: String) throws(StoreError) -> Bool {
        try self.writeBackIfDirty()
        return try self.requireDatabase().beginCheckpoint(path)
    }

    /// The result of the latest checkpoint, or nil until it finishes.
    public var checkpointOutcome: Result<Void, StoreError>? { self.database?.checkpoint?.outcome }
}

/// A read-only checkpoint of a node's item store, which many processes may open at once.
public final class RocksCheckpoint: ReadableStore {
    private let options: RocksOptions
    private let database: OpaquePointer
    private let keys: Keychain?
    private var values: StoredValueEncryptor?

    public init(_ path: String, keys: Keychain? = nil) throws(StoreError) {
        try DatabaseCipher.checkEncryptionMatches(path, keys: keys)
        self.keys = keys
        let options = try RocksOptions(RocksSettings(keys: keys), create: false)
        let opened = try callRocksDB { rocksdb_open_for_read_only(options.all, path, 0, $0) }
        guard let opened else { throw .io("\(path): RocksDB returned no database") }
        self.options = options
        self.database = opened
        self.values = try StoredValueEncryptor(of: opened, keys)
    }

    deinit { rocksdb_close(self.database) }

    /// Deletes the checkpoint's SST files that hold no item of these partitions.
    ///
    /// The checkpoint would otherwise pin other tables' data on disk. Level-0 files and partly
    /// overlapping files remain.
    public static func pruneFiles(
        at path: String,
        keeping partitions: [PartitionID],
        keys: Keychain? = nil
    )
        throws(StoreError)
    {
        let options = try RocksOptions(RocksSettings(keys: keys), create: false)
        rocksdb_options_set_disable_auto_compactions(options.all, 1)
        let database = try callRocksDB { rocksdb_open(options.all, path, $0) }
        defer { withExtendedLifetime(options) { rocksdb_close(database) } }
        let kept = partitions.sorted()
        let starts = [[]] + kept.map(PartitionStoreKeys.upperBound)
        let ends = kept.map { StoredKey(.item, PartitionStoreKeys.prefix($0)).bytes } + [[0xFF]]
        for (start, end) in zip(starts, ends) {
            try StoredKey(.item, start).bytes.withUnsafeChars { (start) throws(StoreError) in
                try end.withUnsafeChars { (end) throws(StoreError) in
                    try callRocksDB {
                        rocksdb_delete_file_in_range(
                            database,
                            start.baseAddress,
                            start.count,
                            end.baseAddress,
                            end.count,
                            $0
                        )
                    }
                }
            }
        }
    }

    /// Copies the items and metadata of some partitions to a new database at `path/db`.
    ///
    /// - Returns: false, without writing, if they exceed `bytesMax`.
    public func copyPartitions(
        _ partitions: [PartitionID],
        bytesMax: Int,
        to path: String
    ) throws(StoreError) -> Bool {
        var records: [(key: StoredKey, value: [UInt8])] = []
        var bytes = 0
        for space in [StoreKeyspace.meta, .item] {
            for partition in partitions.sorted() where bytes <= bytesMax {
                let (start, end) = (
                    PartitionStoreKeys.prefix(partition),
                    PartitionStoreKeys.upperBound(of: partition)
                )
                try self.scan(space, from: start, to: end, reverse: false) { key, value in
                    records.append((StoredKey(space, Array(key)), Array(value)))
                    bytes += key.count + value.count
                    return bytes <= bytesMax
                }
            }
        }
        guard bytes <= bytesMax else { return false }
        try DataDirectory.create(path)
        let database = try RocksDatabase(path, RocksSettings(keys: self.keys), create: true)
        let batch = try RocksBatch()
        for (key, value) in records { batch.put(key, database.encodeValue(value, at: key)) }
        try database.writeAndFlush(batch)
        return true
    }

    public func get(_ space: StoreKeyspace, _ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        var found: [UInt8]?
        try self.scan(space, from: key, to: key + [0], reverse: false) { _, value in
            found = Array(value)
            return false
        }
        return found
    }

    public func scan(
        _ space: StoreKeyspace,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        let options = rocksdb_readoptions_create()
        defer { rocksdb_readoptions_destroy(options) }
        let upper = to.map { StoredKey(space, $0).bytes } ?? [space.rawValue + 1]
        let keys = (lower: StoredKey(space, from).bytes, upper: upper)
        try scanKeyRange(
            self.database,
            options: options,
            keys: keys,
            overlay: nil,
            encryptor: self.values,
            reverse: reverse,
            visit
        )
    }
}
