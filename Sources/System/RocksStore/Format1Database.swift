import CRocksDB
import OperatingSystem
public import PartitionStore

/// Read-only access to a node's database in format 1, which kept the Raft logs in a second column
/// family and used RocksDB's write-ahead log.
///
/// RocksDB replays that log in memory, so opening changes no file. The database stays locked
/// against nodes until this object is released.
public final class Format1Database {
    /// The first byte of every key.
    public enum KeySpace: UInt8 {
        case meta = 1
        case log, item, ledger
    }

    /// The node's data directory.
    public let path: String
    private var lock: Int32 = -1
    private var database: OpaquePointer?
    private var families: [OpaquePointer?] = [nil, nil]

    public init(_ path: String) throws(StoreError) {
        self.path = path
        try self.takeLock()
        let options = rocksdb_options_create()
        defer { rocksdb_options_destroy(options) }
        rocksdb_options_set_max_open_files(options, 32)
        // A torn last record was never acknowledged. Corruption before it must be an error.
        let mode = Int32(rocksdb_tolerate_corrupted_tail_records_recovery)
        rocksdb_options_set_wal_recovery_mode(options, mode)
        let names = ["default", "log"].map { (name: String) in strdup(name) }
        defer { for name in names { free(name) } }
        self.database = try callRocksDB { failure in
            rocksdb_open_for_read_only_column_families(
                options,
                path + "/db",
                2,
                names.map { UnsafePointer($0) },
                [options, options],
                &self.families,
                0,
                failure
            )
        }
    }

    deinit {
        for case let family? in self.families { rocksdb_column_family_handle_destroy(family) }
        if let database { rocksdb_close(database) }
        if self.lock >= 0 { close(self.lock) }
    }

    /// The process that has the database in a data directory open for writing, if there is one.
    public static func lockHolderPID(of path: String) -> Int32? {
        DataDirectory.lockHolder(path + "/db")
    }

    private func takeLock() throws(StoreError) {
        self.lock = open(self.path + "/db/LOCK", O_RDONLY | O_CLOEXEC)
        // Some archivers leave empty files out.
        if self.lock < 0, errno == ENOENT { return }
        var request = flock()
        request.l_type = Int16(F_RDLCK)
        guard self.lock >= 0, fcntl(self.lock, F_SETLK, &request) == 0 else {
            throw StoreError(errno: errno, "lock \(self.path)/db/LOCK")
        }
    }

    /// Returns the records in `from..<to` in key order, stopping once they exceed `bytesMax`.
    public func readPage(_ space: KeySpace, from: [UInt8], to: [UInt8], bytesMax: Int)
        throws(StoreError) -> [(key: [UInt8], value: [UInt8])]
    {
        let options = rocksdb_readoptions_create()
        defer { rocksdb_readoptions_destroy(options) }
        rocksdb_readoptions_set_fill_cache(options, 0)
        let family = self.families[space == .log ? 1 : 0]
        let cursor = rocksdb_create_iterator_cf(self.database, options, family)
        defer { rocksdb_iter_destroy(cursor) }
        let (start, end) = ([space.rawValue] + from, [space.rawValue] + to)
        start.withUnsafeChars { rocksdb_iter_seek(cursor, $0.baseAddress, $0.count) }
        var records: [(key: [UInt8], value: [UInt8])] = []
        var (bytes, length) = (0, 0)
        while bytes <= bytesMax, rocksdb_iter_valid(cursor) != 0 {
            let key = UnsafeRawBufferPointer(
                start: rocksdb_iter_key(cursor, &length),
                count: length
            )
            guard key.lexicographicallyPrecedes(end) else { break }
            let value = UnsafeRawBufferPointer(
                start: rocksdb_iter_value(cursor, &length),
                count: length
            )
            records.append((Array(key.dropFirst()), Array(value)))
            bytes += key.count + value.count
            rocksdb_iter_next(cursor)
        }
        try callRocksDB { rocksdb_iter_get_error(cursor, $0) }
        return records
    }
}
