import PartitionStore
import Primitives

/// A write-back cache of the latest value of each key that was recently read or written.
///
/// A row is dirty until RocksDB has its value; the journal covers it until then. Keys that change
/// again and again (counters, hot items) stay dirty and cost no memtable inserts. Other keys gain
/// nothing by waiting, so ``coldBytes`` lets the store write them in batches too small to stall the
/// loop. All clean rows are evicted together once they exceed their limit.
struct RowCache {
    /// A committed change that RocksDB does not have yet; a nil value deletes the key.
    typealias DirtyRow = (key: StoredKey, value: [UInt8]?)

    private struct Row {
        let key: StoredKey
        let hash: UInt64
        var value: [UInt8]?
        var byteCount: Int
        var isDirty = false
        var wasWritten = false
    }

    /// The limit of the dirty rows, and that of the clean rows.
    private static let bytesMax = 2 << 20
    /// The approximate memory of a row besides its key and value, which bounds the number of rows.
    private static let rowBytes = 128
    /// Reads of larger values are not cached, because the lookup is a small part of their cost.
    private static let readBytesMax = 4_096
    private static let slotsMin = 256
    private static let freeSlot: Int32 = -1

    /// Random, so that clients cannot choose keys that collide.
    private let seed = UInt64.random(in: .min ... .max)
    private var rows: [Row] = []
    /// A hash table of positions in `rows`, with linear probing and at most half full.
    private var slots = [Int32](repeating: RowCache.freeSlot, count: RowCache.slotsMin)
    /// The positions of the dirty rows.
    private var dirty: [Int] = []
    private var dirtyBytes = 0
    private var cleanBytes = 0
    /// The size of the rows that were written for the first time since the store last reset this.
    var coldBytes = 0

    var hasChanges: Bool { !self.dirty.isEmpty }
    var isFull: Bool { self.dirtyBytes > Self.bytesMax }

    /// The dirty rows in key order, which is the cheapest order to insert into a memtable.
    var changes: [DirtyRow] {
        self.dirty.sorted { self.rows[$0].key < self.rows[$1].key }
            .map { (self.rows[$0].key, self.rows[$0].value) }
    }

    /// Returns nil for a key that is not cached, and `.some(nil)` for one that was deleted.
    func cachedValue(_ space: StoreKeyspace, key: [UInt8]) -> [UInt8]?? {
        guard let row = self.findRow(space, key: key, hash: self.hashKey(space, key)) else {
            return nil
        }
        return .some(self.rows[row].value)
    }

    /// Caches the value that RocksDB returned for a key that is not cached.
    mutating func insertCleanRow(
        _ space: StoreKeyspace,
        _ key: [UInt8],
        as stored: StoredKey,
        _ value: [UInt8]
    ) {
        guard value.count <= Self.readBytesMax else { return }
        let bytes = Self.rowBytes + key.count + value.count
        self.addRow(
            Row(key: stored, hash: self.hashKey(space, key), value: value, byteCount: bytes)
        )
        self.cleanBytes += bytes
        if self.cleanBytes > Self.bytesMax { self.evictClean() }
    }

    /// Records a committed change; a nil value deletes the key.
    mutating func set(_ space: StoreKeyspace, _ key: [UInt8], _ value: [UInt8]?) {
        let hash = self.hashKey(space, key)
        let row =
            self.findRow(space, key: key, hash: hash)
            ?? self.addRow(Row(key: StoredKey(space, key), hash: hash, value: nil, byteCount: 0))
        let bytes = Self.rowBytes + key.count + (value?.count ?? 0)
        if self.rows[row].isDirty {
            self.dirtyBytes -= self.rows[row].byteCount
        } else {
            self.cleanBytes -= self.rows[row].byteCount
            if !self.rows[row].wasWritten { self.coldBytes += bytes }
            self.rows[row].isDirty = true
            self.rows[row].wasWritten = true
            self.dirty.append(row)
        }
        self.dirtyBytes += bytes
        self.rows[row].byteCount = bytes
        self.rows[row].value = value
    }

    /// Records that RocksDB has accepted all ``changes``.
    mutating func markClean() {
        for row in self.dirty { self.rows[row].isDirty = false }
        self.dirty.removeAll(keepingCapacity: true)
        self.cleanBytes += self.dirtyBytes
        (self.dirtyBytes, self.coldBytes) = (0, 0)
        if self.cleanBytes > Self.bytesMax { self.evictClean() }
    }

    /// Frees the clean rows and keeps the dirty ones.
    mutating func evictClean() {
        self.rows = self.dirty.map { self.rows[$0] }
        self.dirty = Array(self.rows.indices)
        self.cleanBytes = 0
        self.rebuildHashTable()
    }

    // MARK: The hash table

    private func hashKey(_ space: StoreKeyspace, _ key: [UInt8]) -> UInt64 {
        XXHash64.hash(key, seed: self.seed &+ UInt64(space.rawValue))
    }

    private func findRow(_ space: StoreKeyspace, key: [UInt8], hash: UInt64) -> Int? {
        let mask = self.slots.count - 1
        var slot = Int(truncatingIfNeeded: hash) & mask
        while self.slots[slot] != Self.freeSlot {
            let row = Int(self.slots[slot])
            if self.rows[row].hash == hash, self.rows[row].key.equals(keyspace: space, key: key) {
                return row
            }
            slot = (slot + 1) & mask
        }
        return nil
    }

    /// Adds a row whose key is not cached, and returns its position.
    @discardableResult
    private mutating func addRow(_ row: consuming Row) -> Int {
        let position = self.rows.count
        self.rows.append(row)
        if 2 * self.rows.count > self.slots.count {
            self.rebuildHashTable()
        } else {
            self.insertIntoHashTable(position)
        }
        return position
    }

    private mutating func rebuildHashTable() {
        var count = Self.slotsMin
        while count < 3 * self.rows.count { count *= 2 }
        self.slots = [Int32](repeating: Self.freeSlot, count: count)
        for row in self.rows.indices { self.insertIntoHashTable(row) }
    }

    private mutating func insertIntoHashTable(_ row: Int) {
        let mask = self.slots.count - 1
        var slot = Int(truncatingIfNeeded: self.rows[row].hash) & mask
        while self.slots[slot] != Self.freeSlot { slot = (slot + 1) & mask }
        self.slots[slot] = Int32(row)
    }
}
