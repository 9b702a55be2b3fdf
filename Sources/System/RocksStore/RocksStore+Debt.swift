import CRocksDB

/// Measures how far RocksDB's background work has fallen behind the writes.
extension RocksStore {
    private static let waitingMemtablesMax = 2.0
    private static let levelZeroFilesMax = 4.0
    /// The size below which a store is cheap to compact, however many files it has.
    private static let smallStoreBytes = Double(128 << 20)

    /// The pending flushes or compactions, as a multiple of the amount that is normal under load.
    ///
    /// RocksDB's own write stalls, which would block the event loop, begin above 2.
    public var debt: Double {
        guard let database = self.database else { return 0 }
        let memtables = Double(database.intProperty("rocksdb.num-immutable-mem-table"))
        let flushes = memtables / Self.waitingMemtablesMax
        let size = Double(self.diskBytes) / Self.smallStoreBytes
        // RocksDB has this property only as text.
        guard size > flushes,
            let text = rocksdb_property_value(database.pointer, "rocksdb.num-files-at-level0")
        else { return flushes }
        defer { rocksdb_free(text) }
        let files = Double(String(cString: text)) ?? 0
        return max(flushes, min(size, files / Self.levelZeroFilesMax))
    }
}
