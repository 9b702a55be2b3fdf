import CRocksDB
import OperatingSystem
public import PartitionStore

/// A node's item store, on RocksDB with its WAL disabled because the node's journal replaces it.
///
/// A write passes through four stages:
/// 1. The pending batch, invisible to reads until ``commit(turn:)``.
/// 2. The ``RowCache``, which absorbs repeated writes to hot keys.
/// 3. A memtable, which receives all dirty rows and the turn number in one batch.
/// 4. An SST file, after a flush. ``lastFlushedCommit()`` then covers the write.
///
/// Memtables flush in order, so a crash leaves the exact state at the end of some turn. The journal
/// replays the rest. The store is not thread-safe.
public final class RocksStore: ItemStore {
    public let path: String
    public let identity: StoreIdentity
    let settings: RocksSettings
    /// The database, or nil after ``close()``.
    @exclusivity(unchecked) private(set) var database: RocksDatabase?
    @exclusivity(unchecked) private var pending = UncommittedWrites()
    @exclusivity(unchecked) private(set) var cache = RowCache()
    /// The last turn that was committed.
    @exclusivity(unchecked) private var turn: UInt64 = 0
    /// The approximate size of the SST data covered by range deletions.
    @exclusivity(unchecked) private var deletedBytes = 0
    /// The bytes written since the first of those deletions; compactions may have replaced that
    /// much dead data.
    private var bytesSinceDeletion = 0
    private let batch: RocksBatch
    private let writeOptions: OpaquePointer
    let pointReads: OpaquePointer
    /// Read options that skip the memtables and see only flushed data.
    private let flushedReads: OpaquePointer
    var snapshots: [RocksSnapshot] = []
    var snapshotsOpened: UInt64 = 0
    /// The total size of the values read since the store was opened.
    @exclusivity(unchecked) public internal(set) var bytesRead: UInt64 = 0

    /// Opens a node's data directory exclusively and verifies that it belongs to `identity`.
    ///
    /// With `create`, an empty or missing directory becomes a new store. `settings` defaults to the
    /// staggered settings for the identity's node.
    ///
    /// - Throws: `io` for a directory that is foreign, newer or in use, `corrupt` for a damaged
    ///   one, or `noSpace`. The message includes what to do next.
    public init(
        path: String,
        identity: StoreIdentity,
        create: Bool,
        settings: RocksSettings? = nil
    ) throws(StoreError) {
        let settings = settings ?? .withJitteredMemtable(for: identity.node)
        var record = try StoreIdentityFile.validateOrCreate(path, identity, create: create)
        let mayCreate = record.stage == .creating
        guard let writes = rocksdb_writeoptions_create(), let reads = rocksdb_readoptions_create(),
            let flushed = rocksdb_readoptions_create()
        else { throw .io("cannot allocate RocksDB options") }
        rocksdb_writeoptions_disable_WAL(writes, 1)
        rocksdb_readoptions_set_read_tier(flushed, Self.persistedTier)
        self.batch = try RocksBatch()
        self.path = path
        self.identity = identity
        self.settings = settings
        self.writeOptions = writes
        self.pointReads = reads
        self.flushedReads = flushed
        self.database = try RocksDatabase(path, settings, create: mayCreate)
        record.stage = .ready
        if mayCreate { try record.write(path) }
    }

    /// `kPersistedTier` in RocksDB's options.h.
    private static let persistedTier: Int32 = 2
    /// The limits below which a range is deleted key by key.
    private static let smallRange = (keys: 256, bytes: 256 << 10)

    deinit {
        self.close()
        rocksdb_writeoptions_destroy(self.writeOptions)
        rocksdb_readoptions_destroy(self.pointReads)
        rocksdb_readoptions_destroy(self.flushedReads)
    }

    /// Flushes and closes the database; later calls throw.
    public func close() {
        // If the write fails, the journal still has the data.
        try? self.writeBackIfDirty()
        self.cache.evictClean()
        self.releaseSnapshots()
        self.database = nil
    }

    func requireDatabase() throws(StoreError) -> RocksDatabase {
        guard let database = self.database else { throw .io("the store is closed") }
        return database
    }

    // MARK: Reading

    public func get(_ space: StoreKeyspace, _ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        let value = try self.readThroughCache(space, key)
        self.bytesRead &+= UInt64(value?.count ?? 0)
        return value
    }

    private func readThroughCache(_ space: StoreKeyspace, _ key: [UInt8]) throws(StoreError)
        -> [UInt8]?
    {
        if let value = self.cache.cachedValue(space, key: key) { return value }
        let database = try self.requireDatabase()
        let stored = StoredKey(space, key)
        guard var value = try stored.readRawValue(in: database.pointer, options: self.pointReads)
        else {
            return nil
        }
        if let values = database.values { value = try values.decrypt(value, at: stored) }
        self.cache.insertCleanRow(space, key, as: stored, value)
        return value
    }

    // MARK: The pending batch

    public var pendingBytes: Int { self.pending.byteCount }

    public func put(_ space: StoreKeyspace, _ key: consuming [UInt8], _ value: consuming [UInt8]) {
        self.pending.set(space, key, value)
    }

    public func delete(_ space: StoreKeyspace, _ key: [UInt8]) { self.pending.set(space, key, nil) }

    public func deleteRange(_ space: StoreKeyspace, from: [UInt8], to: [UInt8]) {
        self.pending.deleteRange(space, from, to)
    }

    /// Makes the pending batch visible to reads; it is on disk once ``lastFlushedCommit()`` reaches
    /// `turn`.
    ///
    /// A commit can fail while RocksDB cannot flush, as on a full disk. No change is lost, and the
    /// caller may call ``resumeAfterError()`` and retry.
    public func commit(turn: UInt64) throws(StoreError) {
        if self.deletedBytes > 0 { self.bytesSinceDeletion += self.pending.byteCount }
        if self.pending.hasRanges {
            try self.writeBackIfDirty()
            try self.writePendingBatch(turn: turn)
            self.cache.evictClean()
        } else {
            for case .set(let space, let key, let value) in self.pending.changes {
                self.cache.set(space, key, value)
            }
        }
        self.turn = turn
        self.pending.clear()
        if self.cache.isFull {
            try self.writeBackIfDirty()
        } else if self.cache.coldBytes > self.settings.batchBytes {
            // While the cache has room, a failure only postpones the write until the next batch.
            self.cache.coldBytes = 0
            try? self.writeBackIfDirty()
        }
    }

    /// Writes the pending batch directly to RocksDB, because the row cache cannot hold range
    /// deletions.
    private func writePendingBatch(turn: UInt64) throws(StoreError) {
        let database = try self.requireDatabase()
        self.batch.clear()
        for (position, change) in self.pending.changes.enumerated() {
            switch change {
            case .set(let space, let key, let value):
                self.addToBatch(StoredKey(space, key), value, for: database)
            case .deleteRange(let from, let to):
                if let keys = self.keysIfRangeIsSmall(from..<to, at: position, in: database) {
                    for key in keys { self.batch.delete(key) }
                } else {
                    self.batch.deleteRange(from, to)
                }
            }
        }
        try self.writeBatch(turn: turn)
        for case .deleteRange(let from, let to) in self.pending.changes {
            self.deletedBytes += database.diskBytes(from: from, to: to)
        }
    }

    /// Returns the keys that the pending change at `position` deletes, or nil if there are many.
    ///
    /// Every range tombstone slows reads until its memtable is flushed, and test suites delete
    /// thousands of small tables. Those are therefore deleted key by key.
    private func keysIfRangeIsSmall(
        _ range: Range<StoredKey>,
        at position: Int,
        in database: RocksDatabase
    ) -> [StoredKey]? {
        let (from, to) = (range.lowerBound, range.upperBound)
        guard position < Self.smallRange.keys, let space = StoreKeyspace(rawValue: from.bytes[0]),
            database.diskBytes(from: from, to: to) < Self.smallRange.bytes
        else { return nil }
        var (keys, bytes, isSmall) = ([StoredKey](), 0, true)
        do throws(StoreError) {
            try self.scan(
                space,
                from: Array(from.bytes.dropFirst()),
                to: Array(to.bytes.dropFirst()),
                reverse: false
            ) { key, value in
                keys.append(StoredKey(space, Array(key)))
                bytes += value.count
                isSmall = keys.count < Self.smallRange.keys && bytes < Self.smallRange.bytes
                return isSmall
            }
        } catch {
            // A range tombstone also deletes data that cannot be read.
            return nil
        }
        for case .set(space, let key, _) in self.pending.changes[..<position]
        where range.contains(StoredKey(space, key)) {
            keys.append(StoredKey(space, key))
        }
        return isSmall ? keys : nil
    }

    /// Writes the cache's dirty rows, if any, to RocksDB.
    func writeBackIfDirty() throws(StoreError) {
        if self.cache.hasChanges { try self.writeBackDirtyRows() }
    }

    private func writeBackDirtyRows() throws(StoreError) {
        let database = try self.requireDatabase()
        self.batch.clear()
        for (key, value) in self.cache.changes { self.addToBatch(key, value, for: database) }
        try self.writeBatch(turn: self.turn)
        self.cache.markClean()
    }

    private func addToBatch(_ key: StoredKey, _ value: [UInt8]?, for database: RocksDatabase) {
        guard let value else { return self.batch.delete(key) }
        self.batch.put(key, database.encodeValue(value, at: key))
    }

    private func writeBatch(turn: UInt64) throws(StoreError) {
        let database = try self.requireDatabase()
        self.batch.putCommitNumber(turn)
        try callRocksDB {
            rocksdb_write(database.pointer, self.writeOptions, self.batch.pointer, $0)
        }
    }

    // MARK: On disk

    public func lastFlushedCommit() throws(StoreError) -> UInt64 {
        let bytes = try StoredKey.turn.readRawValue(
            in: self.requireDatabase().pointer,
            options: self.flushedReads
        )
        guard let bytes, bytes.count == 8 else { return 0 }
        return bytes.withUnsafeBytes {
            UInt64(littleEndian: $0.loadUnaligned(fromByteOffset: 0, as: UInt64.self))
        }
    }

    public func flush() throws(StoreError) { try self.flush(waits: false) }

    /// Writes the dirty rows and memtables to SST files.
    ///
    /// The turn number is written even if no row changed, so that ``lastFlushedCommit()`` advances.
    public func flush(waits: Bool) throws(StoreError) {
        if self.turn > 0 { try self.writeBackDirtyRows() }
        try self.requireDatabase().flush(waits: waits)
    }

    /// Makes the store accept writes again after a background I/O error, if the cause is gone.
    ///
    /// It blocks while it flushes the memtables, and returns at once if there was no error. RocksDB
    /// recovers from a full disk without this call.
    public func resumeAfterError() { self.database?.resumeAfterError() }

    /// RocksDB's memory usage.
    public var memoryUsage: RocksMemoryUsage {
        guard let database = self.database else { return RocksMemoryUsage() }
        return RocksMemoryUsage(
            memtables: database.intProperty("rocksdb.cur-size-all-mem-tables"),
            blockCache: rocksdb_cache_get_usage(database.options.cache),
            tableReaders: database.intProperty("rocksdb.estimate-table-readers-mem")
        )
    }

    /// Returns freed memory to the system, which can take a few milliseconds.
    ///
    /// Flushed memtables and evicted blocks otherwise stay with the allocator, because live cache
    /// blocks lie between them: about 10 MB under steady writes, and 25 MB after a burst.
    public func trimMemory() {
        self.cache.evictClean()
        CurrentProcess.releaseFreeHeap()
    }

    /// Frees the cache's stale blocks, and starts a background compaction once range deletions
    /// cover half of the data on disk; the host calls this every ten seconds.
    ///
    /// RocksDB would otherwise reclaim that space only after many more reads and writes. `stores`
    /// is the number of stores that share the file system and may compact at once.
    ///
    /// - Returns: whether a compaction started.
    @discardableResult
    public func reclaimSpace(among stores: Int = 1) -> Bool {
        self.database?.evictStaleBlocks()
        let disk = self.diskBytes
        let live = min(disk, max(0, disk - self.deletedBytes) + self.bytesSinceDeletion)
        guard self.deletedBytes > 0, 2 * self.deletedBytes >= disk,
            let free = try? DataDirectory.diskSpace(self.path).free,
            // Compaction temporarily needs a second copy of the live data.
            Int(clamping: free) > stores * live + self.settings.freeBytesMin,
            self.database?.beginCompaction() == true
        else { return false }
        self.deletedBytes = 0
        self.bytesSinceDeletion = 0
        return true
    }

    /// Rewrites all tables without deleted data, and blocks until that is done.
    public func compactAndWait() {
        guard let database = self.database else { return }
        rocksdb_compact_range(database.pointer, nil, 0, nil, 0)
    }

    /// The total size of the SST files.
    public var diskBytes: Int { self.database?.intProperty("rocksdb.total-sst-files-size") ?? 0 }
}

/// A store's memory usage in bytes.
public struct RocksMemoryUsage: Equatable, Sendable {
    public var memtables = 0
    public var blockCache = 0
    /// Indexes and filters outside the block cache.
    public var tableReaders = 0
    public var total: Int { self.memtables + self.blockCache + self.tableReaders }
}
