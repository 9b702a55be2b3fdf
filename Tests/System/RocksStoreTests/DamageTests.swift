import EventLoop
import Foundation
import PartitionStore
import Primitives
import RocksStore
import TestSupport
import Testing

func checksum(_ text: String) -> UInt32 { CRC32.checksum(Array(text.utf8)) }

@Suite("Damaged and full disks")
struct DamageTests {
    private func fill(_ store: RocksStore, _ count: Int = 100) throws {
        for number in 0..<count {
            store.put(.item, bytes("key \(number)"), [UInt8](repeating: UInt8(number), count: 1000))
            try store.commit(turn: UInt64(number) + 1)
        }
    }

    @Test("a damaged table is corrupt when it is read")
    func table() throws {
        let workspace = Workspace()
        var store: RocksStore? = try workspace.open()
        try self.fill(try #require(store))
        store = nil
        try damage(try workspace.newestFile(".sst"), at: 500)
        let failure = #expect(throws: StoreError.self) {
            let store = try workspace.open()
            for number in 0..<100 { _ = try store.get(.item, bytes("key \(number)")) }
        }
        guard case .corrupt = failure else {
            Issue.record("\(String(describing: failure))")
            return
        }
        #expect(throws: StoreError.self) { try workspace.open().texts(.item) }
    }

    @Test("a missing table is corrupt")
    func missingTable() throws {
        let workspace = Workspace()
        var store: RocksStore? = try workspace.open()
        try self.fill(try #require(store))
        store = nil
        try FileManager.default.removeItem(atPath: try workspace.newestFile(".sst"))
        let failure = #expect(throws: StoreError.self) {
            _ = try workspace.open().get(.item, bytes("key 1"))
        }
        guard case .corrupt = failure else {
            Issue.record("\(String(describing: failure))")
            return
        }
    }

    @Test("the last flushed commit advances on flush and on close")
    func flushedTurn() throws {
        let workspace = Workspace()
        let store = try workspace.open()
        #expect(try store.lastFlushedCommit() == 0)
        try self.fill(store, 10)
        #expect(try store.lastFlushedCommit() == 0)
        try store.flush(waits: true)
        #expect(try store.lastFlushedCommit() == 10)
        store.put(.item, "a=1")
        try store.commit(turn: 11)
        #expect(try store.lastFlushedCommit() == 10)
        store.close()
        #expect(try workspace.open().lastFlushedCommit() == 11)
    }

    @Test("a disk that is full stops writes until there is space again, and reads go on")
    func fullDisk() throws {
        guard let disk = SmallDisk(megabytes: 24) else { return }
        let path = disk.path + "/node"
        // No journal stops these writes, so all memtables fill up and must fit on the grown disk.
        var settings = RocksSettings()
        settings.memtableBytes = 4 << 20
        let store = try RocksStore(
            path: path,
            identity: Workspace.identity,
            create: true,
            settings: settings
        )
        let value = [UInt8](repeating: 1, count: 64 << 10)
        var written: UInt64 = 0
        var failure: StoreError?
        while written < 4_000, failure == nil {
            written += 1
            store.put(.item, bytes("key \(written)"), value)
            do throws(StoreError) {
                try store.commit(turn: written)
            } catch {
                failure = error
            }
        }
        guard case .noSpace = failure else {
            Issue.record("\(String(describing: failure))")
            return
        }
        #expect(throws: StoreError.self) { try store.commit(turn: written) }
        for key in 1...written { #expect(try store.get(.item, bytes("key \(key)")) == value) }
        // Ranges, too, though RocksDB takes nothing more.
        store.delete(.item, bytes("key 1"))
        try? store.commit(turn: written)
        let snapshot = store.openSnapshot()
        defer { store.closeSnapshot(snapshot) }
        let keys = (2...written).map { "key \($0)" }.sorted()
        for view in [nil, snapshot] {
            for reverse in [false, true] {
                let found = try store.texts(.item, reverse: reverse, snapshot: view)
                let order = reverse ? keys.reversed() : keys
                #expect(found.map { String($0.prefix { $0 != "=" }) } == order)
            }
        }
        store.put(.item, bytes("key 1"), value)
        try? store.commit(turn: written)
        try disk.grow()
        // RocksDB looks for space by itself, every five seconds: on a busy machine that takes two
        // waits.
        let loop = try EventLoop()
        var looks = 0
        func isOnDisk() -> Bool {
            looks += 1
            if looks.isMultiple(of: 200) {
                try? store.commit(turn: written)
                try? store.flush(waits: true)
            }
            return (try? store.lastFlushedCommit()) == written
        }
        #expect(loop.run(until: isOnDisk) || loop.run(until: isOnDisk))
        store.close()
        let again = try RocksStore(path: path, identity: Workspace.identity, create: false)
        #expect(try again.lastFlushedCommit() == written)
        for key in 1...written { #expect(try again.get(.item, bytes("key \(key)")) == value) }
    }
}

/// A file system of a few megabytes in memory; needs root, so tests that want one skip themselves
/// elsewhere.
final class SmallDisk {
    let path = "/tmp/atoll-disk-\(UUID().uuidString)"
    private let megabytes: Int

    init?(megabytes: Int) {
        self.megabytes = megabytes
        try? FileManager.default.createDirectory(
            atPath: self.path,
            withIntermediateDirectories: true
        )
        guard mount("tmpfs", self.path, "tmpfs", 0, "size=\(megabytes)m") == 0 else {
            try? FileManager.default.removeItem(atPath: self.path)
            return nil
        }
    }

    deinit {
        umount2(self.path, Int32(MNT_DETACH))
        try? FileManager.default.removeItem(atPath: self.path)
    }

    /// Fills the file system but for some megabytes.
    func occupy(leaving megabytes: Int) throws {
        let attributes = try FileManager.default.attributesOfFileSystem(forPath: self.path)
        let free = try #require(attributes[.systemFreeSize] as? NSNumber).intValue
        let ballast = [UInt8](repeating: 1, count: max(0, free - megabytes << 20))
        try Data(ballast).write(to: URL(fileURLWithPath: self.path + "/ballast"))
    }

    /// Gives the file system four times its space.
    func grow() throws {
        let status = mount(
            "tmpfs",
            self.path,
            "tmpfs",
            UInt(MS_REMOUNT),
            "size=\(self.megabytes * 4)m"
        )
        if status != 0 { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
    }
}
