import Journaling
import PartitionStore
import Primitives
import Raft
import Testing

@Suite("A journal that syncs only some turns")
struct DelayedSyncTests {
    private let files = FragileFiles()
    private let storage: NodeStorage

    init() throws {
        var settings = JournalSettings()
        settings.segmentBytes = 4_000
        let items = MemoryStore(losesUnflushed: true)
        self.storage = try NodeStorage(self.files, items, owner: "me", settings)
    }

    private func append(_ index: UInt64, to group: PartitionID) {
        let payload = [UInt8](repeating: 1, count: 100)
        let entry = Entry(term: Term(1), index: LogIndex(index), kind: .command, payload: payload)
        self.storage.journal.append([entry], to: group)
    }

    @Test("a synced turn also syncs all earlier turns", arguments: 1...80 as ClosedRange<UInt64>)
    func syncsEarlierTurns(count: UInt64) throws {
        for index in 1...count {
            self.append(index, to: PartitionID(4))
            try self.storage.commit(sync: false)
        }
        #expect(self.files.hasUnsyncedWrites)
        self.append(1, to: .catalog)
        try self.storage.commit(sync: true)
        #expect(!self.files.hasUnsyncedWrites)
    }

    @Test("only a pending change of the catalog asks for a sync") func noticesCatalog() throws {
        self.append(1, to: PartitionID(4))
        #expect(!self.storage.journal.changesCatalog)
        self.append(1, to: .catalog)
        #expect(self.storage.journal.changesCatalog)
        try self.storage.commit(sync: true)
        #expect(!self.storage.journal.changesCatalog)
    }
}
