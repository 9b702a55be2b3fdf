import Ciphers
import Foundation
import Journaling
import PartitionStore
import Primitives
import RocksStore
import TestSupport
import Testing

@Suite("An encrypted store")
struct EncryptionTests {
    let workspace = Workspace()
    let file = KeyFile()
    let keys: Keychain

    init() throws { self.keys = try Keychain(path: self.file.path) }

    func open() throws(StoreError) -> RocksStore {
        try self.workspace.open(settings: RocksSettings(keys: self.keys))
    }

    func fill() throws {
        let store = try self.open()
        store.put(.item, "the-key=the-value")
        try store.commit(turn: 1)
        store.close()
    }

    func newestTable() throws -> [UInt8] {
        try [UInt8](Data(contentsOf: URL(fileURLWithPath: self.workspace.newestFile(".sst"))))
    }

    @Test("an encrypted store passes the conformance checks", arguments: [false, true])
    func conforms(flushes: Bool) throws {
        let store = try self.open()
        try StoreConformance(store: store) {
            try store.commit(turn: 1)
            if flushes { try store.flush(waits: true) }
        }.run()
    }

    @Test("a file hides keys and values, and its own key opens no value")
    func hides() throws {
        try self.fill()
        let table = try self.newestTable()
        #expect(table.firstRange(of: bytes("the-key")) == nil)
        let header = Array(table[..<FileCipher.headerBytes])
        let cipher = try #require(try FileCipher(header: header, self.keys))
        // RocksDB counts from the file's first byte.
        let inner = cipher.applyingKeystream(to: table, at: 0)
        #expect(inner.firstRange(of: bytes("the-key")) != nil)
        #expect(inner.firstRange(of: bytes("the-value")) == nil)
        #expect(try self.open().get(.item, bytes("the-key")) == bytes("the-value"))
    }

    @Test("a store that runs takes up a new key")
    func rotates() throws {
        let store = try self.open()
        for (turn, entry) in ["a=1", "b=2"].enumerated() {
            if turn == 1 { try Keychain.addKey(to: self.file.path) }
            store.put(.item, entry)
            try store.commit(turn: UInt64(turn + 1))
            try store.flush(waits: true)
        }
        #expect(try store.texts(.item) == ["a=1", "b=2"])
        // While the store is open, the newest file may be a compaction's output without a header.
        store.close()
        let before = KeyFile()
        let earlier = try Keychain(path: before.path)
        let header = try Array(self.newestTable()[..<FileCipher.headerBytes])
        #expect(throws: KeyError.self) { try FileCipher(header: header, earlier) }
    }

    @Test("a wrong or missing key is reported as an encryption error, not as corruption")
    func otherKeys() throws {
        try self.fill()
        let other = KeyFile("b")
        for keys in [nil, try Keychain(path: other.path)] {
            let error = #expect(throws: StoreError.self) {
                try self.workspace.open(settings: RocksSettings(keys: keys))
            }
            let message = try #require(error?.message)
            #expect(error == .io(message) && message.contains("is encrypted"))
        }
    }

    @Test("a table file with a damaged header is reported as corrupt")
    func rottenTable() throws {
        try self.fill()
        try damage(self.workspace.newestFile(".sst"), at: 20)
        let error = #expect(throws: StoreError.self) { try self.open().texts(.item) }
        #expect(error == error.map { .corrupt($0.message) })
    }

    @Test("partitions copied from an encrypted checkpoint are readable")
    func extracts() throws {
        let (partition, store) = (PartitionID(7), try self.open())
        let key = PartitionStoreKeys.itemRecordKey(partition, [1])
        store.put(.item, key, [2])
        try store.commit(turn: 1)
        store.close()
        let part = self.workspace.path + "/part"
        let whole = try RocksCheckpoint(self.workspace.path + "/db", keys: self.keys)
        #expect(try whole.copyPartitions([partition], bytesMax: 1_000, to: part))
        #expect(try RocksCheckpoint(part + "/db", keys: self.keys).get(.item, key) == [2])
    }

    @Test("a segment without a header is empty if it has nothing else, and damaged otherwise")
    func segments() throws {
        let files = MemorySegmentFiles()
        func segments() -> EncryptedSegments { EncryptedSegments(files, self.keys, isSynced: true) }
        files.create(1, bytes: 1 << 16)
        #expect(try segments().read(1, at: 0, count: 3) == [])
        try segments().create(2, bytes: 1 << 16)
        try bytes("entry").withUnsafeBytes { try segments().write(2, at: 20_003, $0) }
        #expect(try segments().read(2, at: 20_004, count: 4) == bytes("ntry"))
        #expect(try files.read(2, at: 0, count: 1 << 16).firstRange(of: bytes("entry")) == nil)
        try [UInt8](repeating: 0, count: 32).withUnsafeBytes { try files.write(2, at: 0, $0) }
        let error = #expect(throws: StoreError.self) { try segments().read(2, at: 0, count: 1) }
        #expect(error == error.map { .corrupt($0.message) })
    }
}
