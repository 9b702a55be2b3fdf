import Foundation
import Journaling
import PartitionStore
import Primitives
import Raft
import RocksStore
import Testing

@Suite("A journal in files")
struct JournalDirectoryTests {
    static let group = PartitionID(7)

    static func entry(_ index: UInt64, _ bytes: Int = 1_000) -> Entry {
        Entry(
            term: Term(1),
            index: LogIndex(index),
            kind: .command,
            payload: [UInt8](repeating: UInt8(truncatingIfNeeded: index), count: bytes)
        )
    }

    static func storage(
        _ path: String,
        _ items: any ItemStore,
        freeBytesMin: Int = 0
    ) throws -> NodeStorage {
        var settings = JournalSettings()
        settings.segmentBytes = 1 << 20
        let files = try JournalDirectory(path, isSynced: true, freeBytesMin: freeBytesMin)
        return try NodeStorage(files, items, owner: "test", settings)
    }

    @Test(
        "syncAll remembers a failed sync, but retries a failed open",
        arguments: [("/dev/null", true), ("missing", false)]
    )
    func syncFailure(target: String, isPermanent: Bool) throws {
        let workspace = Workspace()
        let files = try JournalDirectory(workspace.path, isSynced: false, freeBytesMin: 0)
        // The device opens, but cannot be synced.
        try #require(symlink(target, workspace.path + "/journal/000001.log") == 0)
        #expect(throws: StoreError.self) { try files.syncAll() }
        files.remove(1)
        #expect(((try? files.syncAll()) == nil) == isPermanent)
    }

    @Test("entries are there after the process died, whatever the items lost")
    func reopens() throws {
        let workspace = Workspace()
        let items = MemoryStore(losesUnflushed: true)
        let storage = try Self.storage(workspace.path, items)
        for index in 1...3_000 as ClosedRange<UInt64> {
            storage.journal.append([Self.entry(index)], to: Self.group)
            items.put(.item, [1], [2])
            try storage.commit(sync: index.isMultiple(of: 100))
        }
        items.simulateCrash()
        let again = try Self.storage(workspace.path, items)
        #expect(again.journal.metadata(of: Self.group)?.last.index == LogIndex(3_000))
        let first = LogIndex(1)
        let entries = try again.journal.readEntries(
            of: Self.group,
            from: first,
            through: LogIndex(3_000),
            bytesMax: .max
        )
        #expect(entries?.count == 3_000 && entries?.last == Self.entry(3_000))
    }

    @Test("the file of a large turn is not reused for an ordinary segment")
    func oversizedSpare() throws {
        let workspace = Workspace()
        let files = try JournalDirectory(workspace.path, isSynced: false, freeBytesMin: 0)
        try files.create(1, bytes: 4 << 20)
        files.remove(1)
        try files.create(2, bytes: 1 << 20)
        #expect(try files.read(2, at: 0, count: .max).count == 1 << 20)
    }

    @Test("a disk that runs short of space refuses turns, and takes them once it has some")
    func shortOfSpace() throws {
        guard let disk = SmallDisk(megabytes: 64) else { return }
        let items = MemoryStore(losesUnflushed: true)
        let storage = try Self.storage(disk.path + "/node", items, freeBytesMin: 16 << 20)
        var index: UInt64 = 0
        var failure: StoreError?
        while index < 2_000, failure == nil {
            index += 1
            storage.journal.append([Self.entry(index, 100_000)], to: Self.group)
            do throws(StoreError) {
                try storage.commit(sync: true)
            } catch {
                failure = error
            }
        }
        guard case .noSpace(let text) = failure else {
            Issue.record("\(String(describing: failure))")
            return
        }
        #expect(text.contains("KB are free"), "\(text)")
        #expect(storage.pendingBytes > 0)
        #expect(throws: StoreError.self) { try storage.commit(sync: true) }
        try disk.grow()
        try storage.commit(sync: true)
        #expect(storage.journal.metadata(of: Self.group)?.last.index == LogIndex(index))
    }
}
