import PartitionStore
import Primitives
import RocksStore
import Testing

@Suite("The row cache") struct CacheTests {
    private let value = [UInt8](repeating: 1, count: 1_000)

    /// Writes the same keys on every call, one per turn.
    private func write(_ count: Int, to store: RocksStore) throws {
        for number in 1...count {
            store.put(.item, bytes("key \(number)"), self.value)
            try store.commit(turn: UInt64(number))
        }
    }

    @Test("new keys reach the memtable early, and rewritten keys do not")
    func batches() throws {
        let workspace = Workspace()
        let store = try workspace.open()
        try self.write(1_000, to: store)
        let filled = store.memoryUsage.memtables
        #expect(filled > 900_000)
        for _ in 0..<3 { try self.write(1_000, to: store) }
        #expect(store.memoryUsage.memtables == filled)
    }

    @Test("the block cache does not collect the blocks of overwritten items")
    func staleBlocks() throws {
        let workspace = Workspace()
        let store = try workspace.open()
        let keys = (1...500).map { bytes("key \($0)") }
        let liveBytes = keys.count * self.value.count
        for turn: UInt64 in 1...12 {
            for key in keys { store.put(.item, key, self.value) }
            try store.commit(turn: turn)
            try store.flush(waits: true)
            store.trimMemory()
            store.reclaimSpace()
            for key in keys { try #require(try store.get(.item, key) == self.value) }
            // A compaction during the reads can leave two copies of a block.
            #expect((liveBytes..<3 * liveBytes).contains(store.memoryUsage.blockCache))
        }
    }

    @Test("reads return the latest value across batches, evictions and a restart")
    func matchesModel() throws {
        let workspace = Workspace()
        let store = try workspace.open()
        // The live values exceed the cache's limit.
        var model = [[UInt8]?](repeating: nil, count: 1_000)
        func pick(_ turn: Int, _ seed: UInt64) -> Int {
            Int(XXHash64.hash(bytes("\(turn)"), seed: seed) % 1_000)
        }
        for turn in 1...4_000 {
            let (read, written) = (pick(turn, 1), pick(turn, 2))
            try #require(try store.get(.item, bytes("\(read)")) == model[read])
            if turn.isMultiple(of: 7) {
                model[written] = nil
                store.delete(.item, bytes("\(written)"))
            } else {
                let value = bytes("\(turn)") + [UInt8](repeating: 0, count: 4_000)
                model[written] = value
                store.put(.item, bytes("\(written)"), value)
            }
            try store.commit(turn: UInt64(turn))
            if turn.isMultiple(of: 1_500) { store.trimMemory() }
        }
        store.close()
        let again = try workspace.open()
        for (key, value) in model.enumerated() {
            try #require(try again.get(.item, bytes("\(key)")) == value)
        }
    }
}
