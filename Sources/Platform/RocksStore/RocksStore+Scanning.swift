import CRocksDB
public import PartitionStore

extension RocksStore {
    public func scan(
        _ space: Space,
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
        let behind = self.unwritten()
        if let database = self.database, let view = rocksdb_create_snapshot(database.pointer) {
            self.snapshots.append(Snapshot(id: id, view: view, behind: behind))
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
        _ space: Space,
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

    /// What RocksDB does not take, while it has no space to flush: iterators get it beside.
    private func unwritten() -> [RowCache.Change] {
        try? self.writeOut()
        return self.cache.hasChanges ? self.cache.changes : []
    }

    private func scan(
        _ snapshot: Snapshot?,
        _ space: Space,
        from: [UInt8],
        to: [UInt8]?,
        reverse: Bool,
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        let behind = snapshot?.behind ?? self.unwritten()
        let database = try self.opened()
        let lower = [space.rawValue] + from
        let upper = to.map { [space.rawValue] + $0 } ?? [space.rawValue + 1]
        guard lower.lexicographicallyPrecedes(upper) else { return }
        // Options of its own, since a visitor may scan as well and RocksDB keeps pointers to the
        // bounds.
        let options = rocksdb_readoptions_create()
        defer { rocksdb_readoptions_destroy(options) }
        if let snapshot {
            rocksdb_readoptions_set_snapshot(options, snapshot.view)
            // A long walk over everything must not push what clients read out of the cache.
            rocksdb_readoptions_set_fill_cache(options, 0)
        }
        let overlay = behind.isEmpty ? nil : Overlay(behind, over: database, lower, upper)
        let keys = (lower: lower, upper: upper)
        try iterate(database.pointer, options, keys, overlay, database.values, reverse: reverse) {
            self.bytesRead &+= UInt64($1.count)
            return visit($0, $1)
        }
    }
}

/// A view of what was committed at some time.
struct Snapshot {
    let id: SnapshotID
    let view: OpaquePointer
    let behind: [RowCache.Change]
}

/// Changes that RocksDB has not taken, laid over what it has.
final class Overlay {
    private let changes = rocksdb_writebatch_wi_create(0, 1)

    /// The iterator knows no bounds of its own for them.
    init(_ behind: [RowCache.Change], over database: Database, _ lower: [UInt8], _ upper: [UInt8]) {
        for (key, value) in behind
        where !key.bytes.lexicographicallyPrecedes(lower)
            && key.bytes.lexicographicallyPrecedes(upper)
        {
            let value = value.map { database.stored($0, at: key) }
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

    /// Takes the place of the other iterator.
    func iterator(over stored: OpaquePointer?) -> OpaquePointer? {
        rocksdb_writebatch_wi_create_iterator_with_base(self.changes, stored)
    }
}

/// Visits what a database has between two stored keys, beneath what is laid over it.
func iterate(
    _ database: OpaquePointer,
    _ options: OpaquePointer?,
    _ keys: (lower: [UInt8], upper: [UInt8]),
    _ overlay: Overlay?,
    _ values: SealedValues?,
    reverse: Bool,
    _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
) throws(StoreError) {
    try keys.lower.withUnsafeChars { (lower) throws(StoreError) in
        try keys.upper.withUnsafeChars { (upper) throws(StoreError) in
            rocksdb_readoptions_set_iterate_lower_bound(options, lower.baseAddress, lower.count)
            rocksdb_readoptions_set_iterate_upper_bound(options, upper.baseAddress, upper.count)
            let stored = rocksdb_create_iterator(database, options)
            let iterator = overlay.map { $0.iterator(over: stored) } ?? stored
            // An iterator reads what it lies over, and what is laid over that.
            defer { withExtendedLifetime(overlay) { rocksdb_iter_destroy(iterator) } }
            if reverse {
                rocksdb_iter_seek_to_last(iterator)
            } else {
                rocksdb_iter_seek(iterator, lower.baseAddress, lower.count)
            }
            try walk(iterator, values, reverse: reverse, visit)
            try attempt { rocksdb_iter_get_error(iterator, $0) }
        }
    }
}

private func walk(
    _ iterator: OpaquePointer?,
    _ values: SealedValues?,
    reverse: Bool,
    _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Bool
) throws(StoreError) {
    while rocksdb_iter_valid(iterator) != 0 {
        var keyLength = 0
        var valueLength = 0
        let keyStart = rocksdb_iter_key(iterator, &keyLength)
        let valueStart = rocksdb_iter_value(iterator, &valueLength)
        let place = UnsafeRawBufferPointer(start: keyStart, count: keyLength)
        let value = UnsafeRawBufferPointer(start: valueStart, count: valueLength)
        // Without the space's byte.
        let key = UnsafeRawBufferPointer(rebasing: place[1...])
        let goesOn =
            if let values {
                try values.open(value, at: place).withUnsafeBytes { visit(key, $0) }
            } else {
                visit(key, value)
            }
        if !goesOn { return }
        if reverse { rocksdb_iter_prev(iterator) } else { rocksdb_iter_next(iterator) }
    }
}
