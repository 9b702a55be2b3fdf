import Journaling
import PartitionStore
import Primitives
import Raft
import Testing

/// A journal with 1/256 of the default sizes, and the entries that were written to it.
private final class ScaledJournal {
    static let segmentBytes = 16 << 10

    let files = MemorySegmentFiles()
    let items = MemoryStore(losesUnflushed: true)
    private(set) var storage: NodeStorage
    private var logs: [UInt64: [Entry]] = [:]

    private static var settings: JournalSettings {
        var settings = JournalSettings()
        (settings.segmentBytes, settings.unusedBytesMax) = (Self.segmentBytes, 2 << 10)
        (settings.unflushedBytesMax, settings.flushCheckBytes) = (128 << 10, 4 << 10)
        (settings.garbageBytesMin, settings.movedBytesMax) = (32 << 10, 512)
        return settings
    }

    init() throws {
        self.storage = try NodeStorage(self.files, self.items, owner: "me", Self.settings)
    }

    func restart() throws {
        self.items.simulateCrash()
        self.storage = try NodeStorage(self.files, self.items, owner: "me", Self.settings)
    }

    @discardableResult func append(bytes: Int, to group: UInt64) -> LogPosition {
        let index = UInt64(self.logs[group, default: []].count + 1)
        let payload = [UInt8](repeating: UInt8(truncatingIfNeeded: index), count: bytes)
        let entry = Entry(term: Term(1), index: LogIndex(index), kind: .command, payload: payload)
        self.logs[group, default: []].append(entry)
        self.storage.journal.append([entry], to: PartitionID(group))
        return entry.position
    }

    func settle() throws {
        self.storage.flushWhileIdle()
        self.items.flush()
        self.storage.flushWhileIdle()
        repeat { try self.storage.commit(sync: false) } while self.storage.pendingBytes > 0
    }

    /// The space that preallocated files would take.
    func allocatedBytes() throws -> Int {
        try self.files.list().reduce(0) {
            try $0 + max(Self.segmentBytes, self.files.read($1, at: 0, count: .max).count)
        }
    }

    func recoversLog(of group: UInt64) throws -> Bool {
        try self.restart()
        let entries = try self.storage.journal.readEntries(
            of: PartitionID(group),
            from: LogIndex(1),
            through: LogIndex(1 << 20),
            bytesMax: .max
        )
        return entries == self.logs[group]
    }
}

@Suite("The bounds of a journal's garbage") struct GarbageBoundTests {
    @Test("turns of over half a segment leave no file half empty") func largeTurns() throws {
        let journal = try ScaledJournal()
        for _ in 0..<40 {
            journal.append(bytes: 9_000, to: 1)
            try journal.storage.commit(sync: false)
        }
        #expect(try journal.allocatedBytes() < 400_000)
        #expect(try journal.recoversLog(of: 1))
    }

    @Test("compaction keeps up with large turns") func overload() throws {
        let journal = try ScaledJournal()
        for _ in 0..<400 {
            for _ in 0..<4 { journal.append(bytes: 500, to: 1) }
            let last = journal.append(bytes: 13_000, to: 2)
            try journal.storage.commit(sync: false)
            journal.storage.journal.scheduleTruncation(PartitionID(2), through: last)
        }
        // Of 6 MB that were written, 0.9 MB are live.
        #expect(try journal.allocatedBytes() < 2_800_000)
        #expect(try journal.recoversLog(of: 1))
    }

    @Test("truncated entries wait for one flush, not two") func oneFlush() throws {
        let journal = try ScaledJournal()
        var peak = 0
        for _ in 0..<600 {
            let last = journal.append(bytes: 1_000, to: 1)
            journal.storage.journal.scheduleTruncation(PartitionID(1), through: last)
            try journal.storage.commit(sync: false)
            peak = max(peak, journal.storage.journal.liveBytes)
        }
        // The items are flushed every 131 KB.
        #expect((120_000..<190_000).contains(peak))
    }

    @Test("a few entries do not retain the snapshot around them") func snapshot() throws {
        let journal = try ScaledJournal()
        for key in 0..<100 as Range<UInt8> {
            journal.append(bytes: 10, to: 1)
            journal.storage.put(.item, [key], [UInt8](repeating: key, count: 5_000))
            try journal.storage.commit(sync: false)
        }
        try journal.settle()
        #expect(try journal.allocatedBytes() < 150_000)
        #expect(try journal.recoversLog(of: 1))
        #expect(try journal.items.get(.item, [0])?.count == 5_000)
    }

    @Test("a truncation that a snapshot postponed needs no further write") func pinned() throws {
        let scaled = try ScaledJournal()
        let (journal, group) = (scaled.storage.journal, PartitionID(1))
        let last = scaled.append(bytes: 100, to: 1)
        try scaled.storage.commit(sync: false)
        journal.pinLog(group)
        journal.scheduleTruncation(group, through: last)
        try scaled.settle()
        #expect(journal.metadata(of: group)?.base == .zero)
        journal.unpinLog(group)
        try scaled.settle()
        #expect(journal.metadata(of: group)?.base == last)
    }

    @Test("the size of a log's end is that of its entries") func logBytes() throws {
        let scaled = try ScaledJournal()
        for _ in 0..<100 {
            scaled.append(bytes: 1_000, to: 1)
            scaled.append(bytes: 3_000, to: 2)
            try scaled.storage.commit(sync: false)
        }
        for count in [0, 1, 37, 100] {
            let bytes = scaled.storage.journal.logBytes(
                of: PartitionID(1),
                after: UInt64(100 - count)
            )
            #expect((count * 1_000...count * 1_400).contains(bytes))
        }
    }
}
