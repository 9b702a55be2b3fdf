import PartitionStore

/// The changes that wait for the turn's commit, in the order of the calls.
struct UncommittedWrites {
    enum Change {
        /// A nil value deletes the key.
        case set(StoreKeyspace, key: [UInt8], value: [UInt8]?)
        case deleteRange(StoredKey, StoredKey)
    }

    private(set) var changes: [Change] = []
    private(set) var byteCount = 0
    private(set) var hasRanges = false

    mutating func set(_ space: StoreKeyspace, _ key: consuming [UInt8], _ value: consuming [UInt8]?)
    {
        self.byteCount += key.count + (value?.count ?? 0) + 1
        self.changes.append(.set(space, key: key, value: value))
    }

    mutating func deleteRange(_ space: StoreKeyspace, _ from: [UInt8], _ to: [UInt8]) {
        // RocksDB rejects the whole batch if one range is reversed.
        guard from.lexicographicallyPrecedes(to) else { return }
        self.changes.append(.deleteRange(StoredKey(space, from), StoredKey(space, to)))
        self.byteCount += from.count + to.count + 2
        self.hasRanges = true
    }

    mutating func clear() {
        if !self.changes.isEmpty { self.changes.removeAll(keepingCapacity: true) }
        self.byteCount = 0
        self.hasRanges = false
    }
}
