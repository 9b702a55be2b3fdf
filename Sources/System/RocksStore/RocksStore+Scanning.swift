import CRocksDB
public import PartitionStore

extension RocksStore {
    public func scan(
        _ space: StoreKeyspace,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        try self.scan(nil, space, from: from, to: to, reverse: reverse, visit)
    }

    // MARK: Snapshots

    public func openSnapshot() -> SnapshotID {
        self.snapshotsOpened += 1
        let id = SnapshotID(self.snapshotsOpened)
        let dirtyRows = self.dirtyRowsAfterWriteBack()
        if let database = self.database, let view = rocksdb_create_snapshot(database.pointer) {
            self.snapshots.append(RocksSnapshot(id: id, view: view, dirtyRows: dirtyRows))
        }
        return id
    }

    public func closeSnapshot(_ snapshot: SnapshotID) {
        guard let index = self.snapshots.firstIndex(where: { $0.id == snapshot }) else { return }
        let view = self.snapshots.remove(at: index).view
        if let database = self.database { rocksdb_release_snapshot(database.pointer, view) }
    }

    public func scan(
        snapshot: SnapshotID,
        _ space: StoreKeyspace,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        guard let snapshot = self.snapshots.first(where: { $0.id == snapshot }) else {
            throw .io("the snapshot is closed")
        }
        try self.scan(snapshot, space, from: from, to: to, reverse: reverse, visit)
    }

    func releaseSnapshots() {
        for snapshot in self.snapshots { self.closeSnapshot(snapshot.id) }
    }

    // MARK: Iteration

    /// Tries to write the dirty rows to RocksDB and returns those that remain, for iterators to
    /// merge in.
    ///
    /// Rows remain only while RocksDB rejects writes, as on a full disk.
    private func dirtyRowsAfterWriteBack() -> [RowCache.DirtyRow] {
        try? self.writeBackIfDirty()
        return self.cache.hasChanges ? self.cache.changes : []
    }

    private func scan(
        _ snapshot: RocksSnapshot?,
        _ space: StoreKeyspace,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        let dirtyRows = snapshot?.dirtyRows ?? self.dirtyRowsAfterWriteBack()
        let database = try self.requireDatabase()
        let lower = [space.rawValue] + from
        let upper = to.map { [space.rawValue] + $0 } ?? [space.rawValue + 1]
        guard lower.lexicographicallyPrecedes(upper) else { return }
        // Use separate options per scan: RocksDB keeps pointers to the bounds, and scans may nest.
        let options = rocksdb_readoptions_create()
        defer { rocksdb_readoptions_destroy(options) }
        if let snapshot {
            rocksdb_readoptions_set_snapshot(options, snapshot.view)
            // A full scan must not evict the blocks that clients are reading.
            rocksdb_readoptions_set_fill_cache(options, 0)
        }
        let overlay =
            dirtyRows.isEmpty ? nil : UnwrittenRowOverlay(dirtyRows, over: database, lower, upper)
        let keys = (lower: lower, upper: upper)
        try scanKeyRange(
            database.pointer,
            options: options,
            keys: keys,
            overlay: overlay,
            encryptor: database.values,
            reverse: reverse
        ) {
            self.bytesRead &+= UInt64($1.count)
            return visit($0, $1)
        }
    }
}

/// A RocksDB snapshot plus the committed rows that RocksDB did not have when it was taken.
struct RocksSnapshot {
    let id: SnapshotID
    let view: OpaquePointer
    let dirtyRows: [RowCache.DirtyRow]
}

/// Merges dirty rows over a RocksDB iterator.
final class UnwrittenRowOverlay {
    private let changes = rocksdb_writebatch_wi_create(0, 1)

    /// Keeps only the rows within the bounds, because the iterator does not apply its bounds to
    /// them.
    init(
        _ dirtyRows: [RowCache.DirtyRow],
        over database: RocksDatabase,
        _ lower: [UInt8],
        _ upper: [UInt8]
    ) {
        for (key, value) in dirtyRows
        where !key.bytes.lexicographicallyPrecedes(lower)
            && key.bytes.lexicographicallyPrecedes(upper)
        {
            let value = value.map { database.encodeValue($0, at: key) }
            key.bytes.withUnsafeChars { key in
                guard let value else {
                    rocksdb_writebatch_wi_delete(self.changes, key.baseAddress, key.count)
                    return
                }
                value.withUnsafeChars {
                    rocksdb_writebatch_wi_put(
                        self.changes,
                        key.baseAddress,
                        key.count,
                        $0.baseAddress,
                        $0.count
                    )
                }
            }
        }
    }

    deinit { rocksdb_writebatch_wi_destroy(self.changes) }

    /// Returns a merging iterator that takes ownership of `stored`.
    func makeMergingIterator(over stored: OpaquePointer?) -> OpaquePointer? {
        rocksdb_writebatch_wi_create_iterator_with_base(self.changes, stored)
    }
}

/// Visits the records between two stored keys, with the overlay taking precedence.
func scanKeyRange(
    _ database: OpaquePointer,
    options: OpaquePointer?,
    keys: (lower: [UInt8], upper: [UInt8]),
    overlay: UnwrittenRowOverlay?,
    encryptor values: StoredValueEncryptor?,
    reverse: Bool,
    _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
) throws(StoreError) {
    try keys.lower.withUnsafeChars { (lower) throws(StoreError) in
        try keys.upper.withUnsafeChars { (upper) throws(StoreError) in
            rocksdb_readoptions_set_iterate_lower_bound(options, lower.baseAddress, lower.count)
            rocksdb_readoptions_set_iterate_upper_bound(options, upper.baseAddress, upper.count)
            let stored = rocksdb_create_iterator(database, options)
            let iterator = overlay.map { $0.makeMergingIterator(over: stored) } ?? stored
            // The overlay must outlive the iterator that reads it.
            defer { withExtendedLifetime(overlay) { rocksdb_iter_destroy(iterator) } }
            if reverse {
                rocksdb_iter_seek_to_last(iterator)
            } else {
                rocksdb_iter_seek(iterator, lower.baseAddress, lower.count)
            }
            try forEachKeyValue(iterator, values, reverse: reverse, visit)
            try callRocksDB { rocksdb_iter_get_error(iterator, $0) }
        }
    }
}

private func forEachKeyValue(
    _ iterator: OpaquePointer?,
    _ values: StoredValueEncryptor?,
    reverse: Bool,
    _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
) throws(StoreError) {
    while rocksdb_iter_valid(iterator) != 0 {
        var keyLength = 0
        var valueLength = 0
        let keyStart = rocksdb_iter_key(iterator, &keyLength)
        let valueStart = rocksdb_iter_value(iterator, &valueLength)
        let storedKey = UnsafeRawBufferPointer(start: keyStart, count: keyLength)
        let value = UnsafeRawBufferPointer(start: valueStart, count: valueLength)
        // Without the space's byte.
        let key = UnsafeRawBufferPointer(rebasing: storedKey[1...])
        let shouldContinue =
            if let values {
                try values.decrypt(value, at: storedKey).withUnsafeBytes { visit(key, $0) }
            } else {
                visit(key, value)
            }
        if !shouldContinue { return }
        if reverse { rocksdb_iter_prev(iterator) } else { rocksdb_iter_next(iterator) }
    }
}
