import CRocksDB
import PartitionStore

/// A reusable RocksDB write batch.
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

    /// Records the turn that the database reflects once this batch is written.
    func putCommitNumber(_ turn: UInt64) {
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
