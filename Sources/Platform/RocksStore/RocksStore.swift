import CRocksDB
public import PartitionStore

/// A node's items in a RocksDB database that has no log of its own: the node's journal is it.
///
/// Commits stay in memory until RocksDB flushes them, all keys in their order, so that a crash
/// leaves what there was after some turn. Belongs to one thread.
public final class RocksStore: ItemStore {
    public let path: String
    public let identity: StoreIdentity
    let settings: RocksSettings
    /// Nil when closed.
    @exclusivity(unchecked) private(set) var database: Database?
    @exclusivity(unchecked) private var pending = PendingChanges()
    @exclusivity(unchecked) private(set) var cache = RowCache()
    /// The last turn that was committed.
    @exclusivity(unchecked) private var turn: UInt64 = 0
    /// About how much of the tables on disk lies in ranges that were deleted.
    @exclusivity(unchecked) private var deletedBytes = 0
    /// Written since the first of them: RocksDB may have replaced as much of it by itself.
    private var bytesSinceDeletion = 0
    private let batch: RocksBatch
    private let writes: OpaquePointer
    let pointReads: OpaquePointer
    /// Of what is on disk, and nothing else.
    private let flushedReads: OpaquePointer
    var snapshots: [Snapshot] = []
    var snapshotsOpened: UInt64 = 0
    /// Of the values that were read since it was opened.
    @exclusivity(unchecked) public internal(set) var bytesRead: UInt64 = 0

    /// Opens a node's data directory; nobody else may have it open.
    ///
    /// - Parameters:
    ///   - path: the directory; made when `create` allows.
    ///   - identity: whose data it must be.
    ///   - create: whether an empty or missing directory becomes a new store.
    ///   - settings: memory and file limits; by default those of the identity's node.
    /// - Throws: a message that says what was found and what to do: `io` for a directory that is
    ///   foreign, newer or in use, `corrupt` for a damaged one, `noSpace`.
    public init(
        path: String,
        identity: StoreIdentity,
        create: Bool,
        settings: RocksSettings? = nil
    ) throws(StoreError) {
        let settings = settings ?? .staggered(identity.node)
        var record = try IdentityRecord.admit(path, identity, create: create)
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
        self.writes = writes
        self.pointReads = reads
        self.flushedReads = flushed
        self.database = try Database(path, settings, create: mayCreate)
        record.stage = .ready
        if mayCreate { try record.write(path) }
    }

    /// `kPersistedTier` in RocksDB's options.h.
    private static let persistedTier: Int32 = 2

    deinit {
        self.close()
        rocksdb_writeoptions_destroy(self.writes)
        rocksdb_readoptions_destroy(self.pointReads)
        rocksdb_readoptions_destroy(self.flushedReads)
    }

    /// Closes the database, which writes to disk what is in memory; later calls throw.
    public func close() {
        // What cannot be written is in the journal.
        try? self.writeOut()
        self.cache.evictClean()
        self.releaseSnapshots()
        self.database = nil
    }

    func opened() throws(StoreError) -> Database {
        guard let database = self.database else { throw .io("the store is closed") }
        return database
    }

    // MARK: Reading

    public func get(_ space: Space, _ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        let value = try self.latest(space, key)
        self.bytesRead &+= UInt64(value?.count ?? 0)
        return value
    }

    private func latest(_ space: Space, _ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        if let value = self.cache.value(space, key) { return value }
        let database = try self.opened()
        let stored = StoredKey(space, key)
        guard var value = try stored.value(in: database.pointer, self.pointReads) else {
            return nil
        }
        if let values = database.values { value = try values.open(value, at: stored) }
        self.cache.keep(space, key, as: stored, value)
        return value
    }

    // MARK: The pending batch

    public var pendingBytes: Int { self.pending.byteCount }

    public func put(_ space: Space, _ key: consuming [UInt8], _ value: consuming [UInt8]) {
        self.pending.set(space, key, value)
    }

    public func delete(_ space: Space, _ key: [UInt8]) { self.pending.set(space, key, nil) }

    public func deleteRange(_ space: Space, from: [UInt8], to: [UInt8]) {
        self.pending.deleteRange(space, from, to)
    }

    /// Makes the pending batch visible; it is on disk once ``flushedTurn()`` says so.
    ///
    /// It fails while RocksDB cannot flush, for want of space say, and keeps what it was given.
    /// The caller may call ``resume()`` and try again.
    public func commit(turn: UInt64) throws(StoreError) {
        if self.deletedBytes > 0 { self.bytesSinceDeletion += self.pending.byteCount }
        if self.pending.hasRanges {
            try self.writeOut()
            try self.writePending(of: turn)
            self.cache.evictClean()
        } else {
            for case .set(let space, let key, let value) in self.pending.changes {
                self.cache.set(space, key, value)
            }
        }
        self.turn = turn
        self.pending.clear()
        if self.cache.isFull {
            try self.writeOut()
        } else if self.cache.coldBytes > self.settings.batchBytes {
            // While the cache has room, a failure only postpones the write until the next batch.
            self.cache.coldBytes = 0
            try? self.writeOut()
        }
    }

    /// Ranges concern keys that only RocksDB knows: the batch goes there as it is.
    private func writePending(of turn: UInt64) throws(StoreError) {
        let database = try self.opened()
        self.batch.clear()
        for change in self.pending.changes {
            switch change {
            case .set(let space, let key, let value):
                self.addToBatch(StoredKey(space, key), value, for: database)
            case .deleteRange(let from, let to): self.batch.deleteRange(from, to)
            }
        }
        try self.write(of: turn)
        for case .deleteRange(let from, let to) in self.pending.changes {
            self.deletedBytes += database.diskBytes(from: from, to: to)
        }
    }

    /// Gives RocksDB what was committed.
    func writeOut() throws(StoreError) {
        if self.cache.hasChanges { try self.writeBehind() }
    }

    private func writeBehind() throws(StoreError) {
        let database = try self.opened()
        self.batch.clear()
        for (key, value) in self.cache.changes { self.addToBatch(key, value, for: database) }
        try self.write(of: self.turn)
        self.cache.markClean()
    }

    private func addToBatch(_ key: StoredKey, _ value: [UInt8]?, for database: Database) {
        guard let value else { return self.batch.delete(key) }
        self.batch.put(key, database.stored(value, at: key))
    }

    private func write(of turn: UInt64) throws(StoreError) {
        let database = try self.opened()
        self.batch.mark(turn)
        try attempt { rocksdb_write(database.pointer, self.writes, self.batch.pointer, $0) }
    }

    // MARK: On disk

    public func flushedTurn() throws(StoreError) -> UInt64 {
        let bytes = try StoredKey.turn.value(in: self.opened().pointer, self.flushedReads)
        guard let bytes, bytes.count == 8 else { return 0 }
        return bytes.withUnsafeBytes {
            UInt64(littleEndian: $0.loadUnaligned(fromByteOffset: 0, as: UInt64.self))
        }
    }

    public func flush() throws(StoreError) { try self.flush(waits: false) }

    /// Writes what is in memory to tables.
    ///
    /// Turns may have changed no item: that the store is of the last one is written all the same.
    public func flush(waits: Bool) throws(StoreError) {
        if self.turn > 0 { try self.writeBehind() }
        try self.opened().flush(waits: waits)
    }

    /// Makes the store accept writes again after a background I/O error, if the cause is gone.
    ///
    /// It blocks while it flushes the memtables, and returns at once if there was no error. RocksDB
    /// recovers from a full disk without this call.
    public func resume() { self.database?.resume() }

    /// What RocksDB holds in memory, in bytes.
    public var memoryUsage: StoreMemory {
        guard let database = self.database else { return StoreMemory() }
        return StoreMemory(
            memtables: database.measure("rocksdb.cur-size-all-mem-tables"),
            blockCache: rocksdb_cache_get_usage(database.options.cache),
            tableReaders: database.measure("rocksdb.estimate-table-readers-mem")
        )
    }

    /// Returns freed memory to the system, which can take a few milliseconds.
    ///
    /// Flushed memtables and evicted blocks otherwise stay with the allocator, because live cache
    /// blocks lie between them: about 10 MB under steady writes, and 25 MB after a burst.
    public func trimMemory() {
        self.cache.evictClean()
        atoll_trim_memory()
    }

    /// Gives the space of deleted ranges back, in the background, once they are half of all.
    ///
    /// RocksDB does so by itself only when much is written afterwards. So many `stores` share the
    /// file system, and may all begin at this moment.
    ///
    /// - Returns: whether it has begun.
    @discardableResult
    public func reclaimSpace(among stores: Int = 1) -> Bool {
        let disk = self.diskBytes
        let living = min(disk, max(0, disk - self.deletedBytes) + self.bytesSinceDeletion)
        guard self.deletedBytes > 0, 2 * self.deletedBytes >= disk,
            let free = try? DataDirectory.space(self.path).free,
            // What lives is there twice meanwhile.
            Int(clamping: free) > stores * living + self.settings.freeBytesMin,
            self.database?.compact() == true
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

    /// Bytes of tables on disk.
    public var diskBytes: Int { self.database?.measure("rocksdb.total-sst-files-size") ?? 0 }
}

/// What a store holds in memory, in bytes.
public struct StoreMemory: Equatable, Sendable {
    public var memtables = 0
    public var blockCache = 0
    /// Indexes and filters outside the block cache.
    public var tableReaders = 0
    public var total: Int { self.memtables + self.blockCache + self.tableReaders }
}
