import CRocksDB
import CRocksRecovery
import Journaling
import OperatingSystem
import PartitionStore

/// An open RocksDB database.
final class RocksDatabase {
    let options: RocksOptions
    let pointer: OpaquePointer
    private let claim: OpenDirectoryClaim
    /// The per-value encryption, or nil if values are stored unchanged.
    private(set) var values: StoredValueEncryptor?
    private var compaction: BackgroundStoreCall?
    private(set) var checkpoint: BackgroundStoreCall?
    /// RocksDB's version of its set of files at the last ``evictStaleBlocks()``.
    private var fileSetVersion = 0

    init(_ path: String, _ settings: RocksSettings, create: Bool) throws(StoreError) {
        self.claim = try OpenDirectoryClaim(path)
        let options = try RocksOptions(settings, create: create)
        let directory = "\(path)/db"
        try DatabaseCipher.checkEncryptionMatches(directory, keys: settings.keys)
        let opened: OpaquePointer?
        do throws(StoreError) {
            opened = try callRocksDB { rocksdb_open(options.all, directory, $0) }
        } catch {
            throw Self.annotateOpenError(error, path: path, directory: directory)
        }
        guard let opened else { throw .io("\(directory): RocksDB returned no database") }
        Self.lowerCompactionPriority()
        self.options = options
        self.pointer = opened
        self.values = try StoredValueEncryptor(of: opened, settings.keys)
        if create, self.values == nil, let keys = settings.keys {
            self.values = try StoredValueEncryptor(beginning: self, keys)
        }
    }

    deinit {
        self.checkpoint?.wait()
        self.resumeAfterError()
        // Flush first: cancelling flushes only the active memtable and would skip one that a
        // compaction has just made immutable. If the flush fails, the journal still has the data.
        try? self.flush(waits: true)
        rocksdb_cancel_all_background_work(self.pointer, 1)
        self.compaction?.wait()
        rocksdb_close(self.pointer)
    }

    /// Returns a value in its stored form, encrypted if configured.
    func encodeValue(_ value: [UInt8], at key: StoredKey) -> [UInt8] {
        self.values?.encrypt(value, at: key) ?? value
    }

    func writeAndFlush(_ batch: RocksBatch) throws(StoreError) {
        let options = rocksdb_writeoptions_create()
        defer { rocksdb_writeoptions_destroy(options) }
        rocksdb_writeoptions_disable_WAL(options, 1)
        try callRocksDB { rocksdb_write(self.pointer, options, batch.pointer, $0) }
        try self.flush(waits: true)
    }

    func flush(waits: Bool) throws(StoreError) {
        let options = rocksdb_flushoptions_create()
        defer { rocksdb_flushoptions_destroy(options) }
        rocksdb_flushoptions_set_wait(options, waits ? 1 : 0)
        try callRocksDB { rocksdb_flush(self.pointer, options, $0) }
    }

    /// Retries a failed flush or compaction; returns at once if there was none.
    func resumeAfterError() { atoll_resume(UnsafeMutableRawPointer(self.pointer)) }

    /// Starts a full compaction in the background; returns false if one is already running.
    func beginCompaction() -> Bool {
        guard self.compaction == nil || self.compaction?.outcome != nil else { return false }
        self.compaction?.wait()
        self.compaction = BackgroundStoreCall { [pointer] in
            rocksdb_compact_range(pointer, nil, 0, nil, 0)
        }
        return true
    }

    /// Starts a checkpoint, which flushes and hard-links all SST files into a new directory.
    ///
    /// Returns false if one is already running.
    func beginCheckpoint(_ path: String) -> Bool {
        guard self.checkpoint == nil || self.checkpoint?.outcome != nil else { return false }
        self.checkpoint?.wait()
        self.checkpoint = BackgroundStoreCall { [pointer] () throws(StoreError) in
            let maker = try callRocksDB { rocksdb_checkpoint_object_create(pointer, $0) }
            defer { rocksdb_checkpoint_object_destroy(maker) }
            try callRocksDB { rocksdb_checkpoint_create(maker, path, 0, $0) }
        }
        return true
    }

    /// Returns the approximate size of a key range in the SST files.
    func diskBytes(from: StoredKey, to: StoredKey) -> Int {
        var size: UInt64 = 0
        _ = from.bytes.withUnsafeChars { from in
            to.bytes.withUnsafeChars { to in
                try? callRocksDB {
                    rocksdb_approximate_sizes(
                        self.pointer,
                        1,
                        [from.baseAddress],
                        [from.count],
                        [to.baseAddress],
                        [to.count],
                        &size,
                        $0
                    )
                }
            }
        }
        return Int(clamping: size)
    }

    /// Empties a partly filled block cache if a flush or compaction has changed the files.
    ///
    /// RocksDB keeps the blocks of overwritten items and deleted files until the cache is full, so
    /// a small working set would fill it with dead blocks over hours. RocksDB 7.8 cannot evict only
    /// those, but live blocks return from the page cache. A cache that has filled up does not grow,
    /// and stays, because its store may be too large for the page cache.
    func evictStaleBlocks() {
        let version = self.intProperty("rocksdb.current-super-version-number")
        guard version != self.fileSetVersion else { return }
        self.fileSetVersion = version
        let cache = self.options.cache
        let capacity = rocksdb_cache_get_capacity(cache)
        // Evicting one large index or filter block can leave a full cache well below its capacity.
        let isFull = rocksdb_cache_get_usage(cache) > capacity / 4 * 3
        guard !isFull else { return }
        rocksdb_cache_set_capacity(cache, 0)
        rocksdb_cache_set_capacity(cache, capacity)
    }

    func intProperty(_ property: String) -> Int {
        var value: UInt64 = 0
        guard rocksdb_property_int(self.pointer, property, &value) == 0 else { return 0 }
        return Int(clamping: value)
    }

    /// Gives the event loop priority over compaction threads.
    private static func lowerCompactionPriority() {
        // The default environment is one object of the process; this frees only our reference to
        // it.
        let environment = rocksdb_create_default_env()
        rocksdb_env_lower_thread_pool_cpu_priority(environment)
        rocksdb_env_destroy(environment)
    }

    /// Adds recovery advice to an error from opening the database.
    private static func annotateOpenError(
        _ error: StoreError,
        path: String,
        directory: String
    ) -> StoreError {
        switch error {
        case .io(let text) where text.contains("While lock file") || text.contains("lock hold by"):
            let holder = DataDirectory.lockHolder(directory).map { "process \($0)" }
            return .io(
                "\(path) is in use by \(holder ?? "another process"); stop it, or choose another "
                    + "directory"
            )
        case .io(let text)
        where [ENOENT, EISDIR].contains(where: { text.hasSuffix(errorText($0)) }):
            return .corrupt("\(path) is damaged (\(text)); \(rebuildAdvice)")
        case .corrupt(let text):
            return .corrupt("\(path) is damaged (\(text)); \(rebuildAdvice)")
        case .noSpace(let text):
            return .noSpace("\(path): no space to open the database (\(text))")
        case .io(let text):
            return .io("\(path): \(text)")
        }
    }
}
