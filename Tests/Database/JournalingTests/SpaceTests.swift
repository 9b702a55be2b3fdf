import Journaling
import PartitionStore
import Primitives
import Raft
import Testing

/// A journal with two logs: many small entries that stay, and a few large ones that are truncated.
private struct MixedLoad {
    static let segmentBytes = 64 << 10
    static let (kept, truncated) = (PartitionID(1), PartitionID(2))

    let files = FragileFiles()
    let items = MemoryStore(losesUnflushed: true)
    let storage: NodeStorage
    private(set) var keptEntries: [Entry] = []
    private var turns: UInt64 = 0

    init() throws {
        var settings = JournalSettings()
        settings.segmentBytes = Self.segmentBytes
        self.storage = try NodeStorage(self.files, self.items, owner: "me", settings)
    }

    /// Commits three small entries and a large one.
    mutating func turn() throws {
        self.turns += 1
        let small = (1...3).map { Self.entry(UInt64(self.keptEntries.count + $0), bytes: 6) }
        self.keptEntries += small
        let large = Self.entry(self.turns, bytes: 4_000)
        self.storage.journal.append(small, to: Self.kept)
        self.storage.journal.append([large], to: Self.truncated)
        self.storage.put(.item, [1], [1])
        try self.storage.commit(sync: false)
        self.storage.journal.scheduleTruncation(Self.truncated, through: large.position)
    }

    private static func entry(_ index: UInt64, bytes: Int) -> Entry {
        let payload = [UInt8](repeating: UInt8(truncatingIfNeeded: index), count: bytes)
        return Entry(term: Term(1), index: LogIndex(index), kind: .command, payload: payload)
    }
}

@Suite("A journal's size")
struct SpaceTests {
    @Test("live data is measured in bytes, not in entries")
    func liveBytes() throws {
        var load = try MixedLoad()
        for _ in 0..<200 { try load.turn() }
        load.items.flush()
        load.storage.flushWhileIdle()
        try load.storage.commit(sync: false)
        // The 600 small entries take 24 KB of 850 KB.
        #expect((24_000..<30_000).contains(load.storage.journal.liveBytes))
    }

    @Test("journal size stays near the live data under continuous load")
    func steadyLoad() throws {
        var load = try MixedLoad()
        for turn in 1...1_000 {
            try load.turn()
            if turn.isMultiple(of: 10) { load.storage.reclaimSpace(itemBytes: 1) }
        }
        // Of 4 MB that were written, 120 KB are live.
        #expect(load.files.list().count <= 7)
        load.items.simulateCrash()
        let journal = try NodeStorage(load.files, load.items, owner: "me").journal
        let entries = try journal.readEntries(
            of: MixedLoad.kept,
            from: LogIndex(1),
            through: LogIndex(3_000),
            bytesMax: .max
        )
        #expect(entries == load.keptEntries)
    }
}
