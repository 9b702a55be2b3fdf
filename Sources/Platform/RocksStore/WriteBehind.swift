import CRocksDB
import PartitionStore

/// What waits for the turn's commit, in the order of the calls.
struct PendingChanges {
    enum Change {
        case put(StoredKey, [UInt8])
        case delete(StoredKey)
        case deleteRange(StoredKey, StoredKey)
    }

    private(set) var changes: [Change] = []
    private(set) var byteCount = 0
    private(set) var hasRanges = false

    mutating func put(_ space: Space, _ key: [UInt8], _ value: [UInt8]) {
        self.changes.append(.put(StoredKey(space, key), value))
        self.byteCount += key.count + value.count + 1
    }

    mutating func delete(_ space: Space, _ key: [UInt8]) {
        self.changes.append(.delete(StoredKey(space, key)))
        self.byteCount += key.count + 1
    }

    mutating func deleteRange(_ space: Space, _ from: [UInt8], _ to: [UInt8]) {
        // RocksDB refuses a whole batch for one range that is upside down.
        guard from.lexicographicallyPrecedes(to) else { return }
        self.changes.append(.deleteRange(StoredKey(space, from), StoredKey(space, to)))
        self.byteCount += from.count + to.count + 2
        self.hasRanges = true
    }

    mutating func clear() {
        self.changes.removeAll(keepingCapacity: true)
        self.byteCount = 0
        self.hasRanges = false
    }
}

/// What committed turns changed and RocksDB was not given yet: the latest of each key.
///
/// To insert into RocksDB's memory is the dearest part of a small write, and some keys (counts, an
/// item that is written again and again) change in every turn. The journal has all of it, so that
/// it may wait here until there is enough, or until somebody reads more than one key.
struct WriteBehind {
    /// More than this is given to RocksDB.
    private static let bytesMax = 2 << 20
    private static let countMax = 16_384

    private var places: [StoredKey: Int] = [:]
    private(set) var changes: [(key: StoredKey, value: [UInt8]?)] = []
    private var byteCount = 0

    var isEmpty: Bool { self.changes.isEmpty }
    var isFull: Bool { self.byteCount > Self.bytesMax || self.changes.count > Self.countMax }

    /// As RocksDB likes them best: each is then inserted next to the one before.
    var inOrder: [(key: StoredKey, value: [UInt8]?)] { self.changes.sorted { $0.key < $1.key } }

    /// Nil for a key that did not change here, nil inside for one that is gone.
    func value(_ key: StoredKey) -> [UInt8]?? {
        self.places[key].map { self.changes[$0].value }
    }

    mutating func take(_ pending: PendingChanges) {
        for change in pending.changes {
            switch change {
            case .put(let key, let value): self.set(key, value)
            case .delete(let key): self.set(key, nil)
            case .deleteRange: preconditionFailure("ranges are written at once")
            }
        }
    }

    private mutating func set(_ key: StoredKey, _ value: [UInt8]?) {
        let size = value?.count ?? 0
        if let place = self.places[key] {
            self.byteCount += size - (self.changes[place].value?.count ?? 0)
            self.changes[place].value = value
        } else {
            self.places[key] = self.changes.count
            self.changes.append((key, value))
            self.byteCount += size + key.bytes.count
        }
    }

    mutating func clear() {
        self.places.removeAll(keepingCapacity: true)
        self.changes.removeAll(keepingCapacity: true)
        self.byteCount = 0
    }
}

/// RocksDB's batch, used again for each write.
final class RocksBatch {
    let pointer: OpaquePointer

    init() throws(StoreError) {
        guard let pointer = rocksdb_writebatch_create() else {
            throw .io("cannot allocate a RocksDB batch")
        }
        self.pointer = pointer
    }

    deinit { rocksdb_writebatch_destroy(self.pointer) }

    func clear() { rocksdb_writebatch_clear(self.pointer) }

    func put(_ key: StoredKey, _ value: [UInt8]) {
        key.bytes.withUnsafeChars { key in
            value.withUnsafeChars { value in
                rocksdb_writebatch_put(
                    self.pointer,
                    key.baseAddress,
                    key.count,
                    value.baseAddress,
                    value.count
                )
            }
        }
    }

    func delete(_ key: StoredKey) {
        key.bytes.withUnsafeChars {
            rocksdb_writebatch_delete(self.pointer, $0.baseAddress, $0.count)
        }
    }

    func deleteRange(_ from: StoredKey, _ to: StoredKey) {
        from.bytes.withUnsafeChars { from in
            to.bytes.withUnsafeChars { to in
                rocksdb_writebatch_delete_range(
                    self.pointer,
                    from.baseAddress,
                    from.count,
                    to.baseAddress,
                    to.count
                )
            }
        }
    }

    /// Says which turn the store is of from here on.
    func mark(_ turn: UInt64) {
        self.put(.turn, withUnsafeBytes(of: turn.littleEndian) { Array($0) })
    }
}

extension [UInt8] {
    func withUnsafeChars<Value, Failure: Error>(
        _ body: (UnsafeBufferPointer<CChar>) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        try self.withUnsafeBufferPointer { (bytes) throws(Failure) in
            try bytes.withMemoryRebound(to: CChar.self) { (chars) throws(Failure) in
                try body(chars)
            }
        }
    }
}
