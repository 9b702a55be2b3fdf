import CRocksDB
public import Ciphers
public import PartitionStore
public import Primitives

extension RocksStore {
    /// Begins a copy of what is committed, in a directory that is not there yet: hard links to the
    /// tables, which take no space while the store has the same.
    ///
    /// - Returns: false while another one is being made.
    public func beginCopy(to path: String) throws(StoreError) -> Bool {
        try self.writeOut()
        return try self.opened().beginCheckpoint(path)
    }

    /// Of the copy that was begun last; nil until it has ended.
    public var copyOutcome: Result<Void, StoreError>? { self.database?.checkpoint?.outcome }
}

/// A copy of a node's items, opened to be read; any number of processes may do so at once.
public final class StoreCopy: ReadableStore {
    private let options: RocksOptions
    private let database: OpaquePointer
    private let keys: Keychain?
    private var values: SealedValues?

    public init(_ path: String, keys: Keychain? = nil) throws(StoreError) {
        try DatabaseCipher.check(path, keys)
        self.keys = keys
        let options = try RocksOptions(RocksSettings(keys: keys), create: false)
        let opened = try attempt { rocksdb_open_for_read_only(options.all, path, 0, $0) }
        guard let opened else { throw .io("\(path): RocksDB returned no database") }
        self.options = options
        self.database = opened
        self.values = try SealedValues(of: opened, keys)
    }

    deinit { rocksdb_close(self.database) }

    /// Lets go of the tables that hold no item of these partitions.
    ///
    /// A copy has all that its node had, and would keep other tables on the disk for as long as it
    /// is kept itself. Young tables, and those that have a little of both, stay.
    public static func prune(_ path: String, to partitions: [PartitionID], keys: Keychain? = nil)
        throws(StoreError)
    {
        let options = try RocksOptions(RocksSettings(keys: keys), create: false)
        rocksdb_options_set_disable_auto_compactions(options.all, 1)
        let database = try attempt { rocksdb_open(options.all, path, $0) }
        defer { withExtendedLifetime(options) { rocksdb_close(database) } }
        let kept = partitions.sorted()
        let starts = [[]] + kept.map(PartitionKeys.end)
        let ends = kept.map { StoredKey(.item, PartitionKeys.prefix($0)).bytes } + [[0xFF]]
        for (start, end) in zip(starts, ends) {
            try StoredKey(.item, start).bytes.withUnsafeChars { (start) throws(StoreError) in
                try end.withUnsafeChars { (end) throws(StoreError) in
                    try attempt {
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

    /// Writes the items and records of some partitions into a database of their own, `path/db`.
    ///
    /// - Returns: false, and writes nothing, when they take more than so many bytes.
    public func extract(
        _ partitions: [PartitionID],
        bytesMax: Int,
        to path: String
    ) throws(StoreError) -> Bool {
        var records: [(key: StoredKey, value: [UInt8])] = []
        var bytes = 0
        for space in [Space.meta, .item] {
            for partition in partitions.sorted() where bytes <= bytesMax {
                let (start, end) = (PartitionKeys.prefix(partition), PartitionKeys.end(partition))
                try self.scan(space, from: start, to: end, reverse: false) { key, value in
                    records.append((StoredKey(space, Array(key)), Array(value)))
                    bytes += key.count + value.count
                    return bytes <= bytesMax
                }
            }
        }
        guard bytes <= bytesMax else { return false }
        try DataDirectory.make(path)
        let database = try Database(path, RocksSettings(keys: self.keys), create: true)
        let batch = try RocksBatch()
        for (key, value) in records { batch.put(key, database.stored(value, at: key)) }
        try database.writeAndFlush(batch)
        return true
    }

    public func get(_ space: Space, _ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        var found: [UInt8]?
        try self.scan(space, from: key, to: key + [0], reverse: false) { _, value in
            found = Array(value)
            return false
        }
        return found
    }

    public func scan(
        _ space: Space,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        let options = rocksdb_readoptions_create()
        defer { rocksdb_readoptions_destroy(options) }
        let upper = to.map { StoredKey(space, $0).bytes } ?? [space.rawValue + 1]
        let keys = (lower: StoredKey(space, from).bytes, upper: upper)
        try iterate(self.database, options, keys, nil, self.values, reverse: reverse, visit)
    }
}
