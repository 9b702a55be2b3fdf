import Journaling
import PartitionStore
import Primitives
import Raft
import Testing

/// A journal of a few segments, as its process left it.
private struct Left {
    let files = FragileFiles()
    let items = MemoryStore(losesUnflushed: true)
    static let group = PartitionID(4)
    static let count: UInt64 = 60

    /// With `flushed` the items have the first half on disk.
    init(flushed: Bool) throws {
        let storage = try self.open()
        for index in 1...Self.count {
            storage.journal.append([Self.entry(index)], to: Self.group)
            storage.put(.item, [UInt8(index)], [1])
            try storage.commit(sync: true)
            if flushed, index == Self.count / 2 { self.items.flush() }
        }
        self.items.simulateCrash()
    }

    static func entry(_ index: UInt64) -> Entry {
        let payload = [UInt8](repeating: UInt8(index), count: 100)
        return Entry(term: Term(1), index: LogIndex(index), kind: .command, payload: payload)
    }

    func open(_ owner: String = "me") throws(StoreError) -> NodeStorage {
        var settings = JournalSettings()
        settings.segmentBytes = 4_000
        return try NodeStorage(self.files, self.items, owner: owner, settings)
    }

    /// All entries, up to the last one that the journal says it has.
    func entries() throws(StoreError) -> [Entry] {
        let journal = try self.open().journal
        guard let facts = journal.metadata(of: Self.group), facts.last.index > .zero else {
            return []
        }
        return try journal.readEntries(
            of: Self.group,
            from: LogIndex(1),
            through: facts.last.index,
            bytesMax: .max
        ) ?? []
    }

    static let all = (1...Self.count).map { Self.entry($0) }
}

/// What becomes of a journal that is not as it was left.
@Suite("A damaged journal")
struct JournalDamageTests {
    private func rejection(_ left: Left) -> String? {
        do throws(StoreError) {
            _ = try left.entries()
            return nil
        } catch {
            guard case .corrupt(let text) = error else { return "no corruption: \(error)" }
            return text
        }
    }

    @Test("an undamaged journal returns every entry", arguments: [false, true])
    func sound(flushed: Bool) throws {
        let left = try Left(flushed: flushed)
        #expect(left.files.list().count > 3)
        #expect(try left.entries() == Left.all)
    }

    @Test("any corrupt byte is either detected or harmless", arguments: [false, true])
    func rot(flushed: Bool) throws {
        let left = try Left(flushed: flushed)
        let newest = try #require(left.files.list().max())
        var found = 0
        for (number, bytes) in left.files.files {
            for offset in stride(from: Int(number) % 7, to: bytes.count, by: 7) {
                var rotten = bytes
                rotten[offset] ^= 0x10
                left.files.set(number, rotten)
                if let entries = try? left.entries() {
                    // The very last turn cannot be told from one that was cut short.
                    let isCut = number == newest && entries == Array(Left.all.dropLast())
                    #expect(entries == Left.all || isCut, "segment \(number), byte \(offset)")
                } else {
                    found += 1
                }
                // Opening may have begun a segment, or given up the newest.
                for other in left.files.list() where other > newest { left.files.set(other, nil) }
                left.files.set(number, bytes)
            }
        }
        #expect(found > 100)
    }

    @Test("a tail that was cut short loses the last turn and nothing else")
    func torn() throws {
        let left = try Left(flushed: false)
        let newest = try #require(left.files.list().max())
        let whole = try #require(left.files.files[newest])
        let end = try #require(whole.lastIndex { $0 != 0 }) + 1
        for cut in [1, 20, 100, 130] {
            left.files.set(newest, Array(whole[..<(end - cut)]))
            #expect(try left.entries() == Array(Left.all.dropLast()), "cut by \(cut)")
        }
    }

    @Test("segments that are missing, exchanged, another node's or too short are refused")
    func segments() throws {
        let left = try Left(flushed: false)
        let files = left.files.files
        let numbers = files.keys.sorted()
        let middle = numbers[1]
        left.files.set(middle, nil)
        #expect(self.rejection(left)?.contains("lacks entries") == true)
        left.files.set(middle, files[numbers[2]])
        #expect(self.rejection(left)?.contains("its header is invalid") == true)
        left.files.set(middle, Array(files[middle]![..<2_000]))
        #expect(self.rejection(left)?.contains("can be rebuilt from its peers") == true)
        left.files.set(middle, files[middle])
        #expect(try left.entries() == Left.all)
        #expect(throws: StoreError.self) { try left.open("you") }
    }

    @Test("items that are ahead of their log are refused")
    func behind() throws {
        let left = try Left(flushed: true)
        for number in left.files.list() where number > 1 { left.files.set(number, nil) }
        #expect(self.rejection(left)?.contains("the log ends at commit") == true)
    }

    @Test("removing a group with a pending truncation leaves nothing of it")
    func cutShortAndGone() throws {
        let left = try Left(flushed: false)
        let storage = try left.open()
        storage.journal.scheduleTruncation(Left.group, through: Left.all[30].position)
        storage.put(.item, [1], [1])
        try storage.commit(sync: true)
        // The turn that drops the group waits for space, and meanwhile the items are flushed.
        storage.journal.removeGroup(Left.group)
        left.items.flush()
        storage.flushWhileIdle()
        try storage.commit(sync: true)
        #expect(storage.journal.metadata(of: Left.group) == nil)
        #expect(try left.open().journal.groups == [])
    }

    @Test("obsolete segments are deleted while the node is idle")
    func cutShortAtRest() throws {
        let left = try Left(flushed: false)
        let storage = try left.open()
        storage.put(.item, [1], [1])
        try storage.commit(sync: true)
        let before = left.files.list().count
        storage.journal.scheduleTruncation(Left.group, through: Left.all[58].position)
        // The host looks after the node now and then, and commits what that changes.
        for _ in 0..<3 {
            storage.flushWhileIdle()
            if storage.pendingBytes > 0 { try storage.commit(sync: true) }
        }
        #expect(storage.journal.metadata(of: Left.group)?.base.index == LogIndex(59))
        #expect(left.files.list().count < before)
    }

    @Test("group metadata larger than a segment does not start a segment on every commit")
    func manyGroups() throws {
        var settings = JournalSettings()
        settings.segmentBytes = 2_000
        let files = FragileFiles()
        let storage = try NodeStorage(files, MemoryStore(), owner: "me", settings)
        for number in 1...200 as ClosedRange<UInt64> {
            storage.journal.append([Left.entry(1)], to: PartitionID(number))
        }
        try storage.commit(sync: false)
        for index in 2...20 as ClosedRange<UInt64> {
            storage.journal.append([Left.entry(index)], to: PartitionID(1))
            try storage.commit(sync: false)
        }
        #expect(files.created == 2)
    }

    @Test("a power loss during segment creation loses only the current commit")
    func headLost() throws {
        for sync in 1...2 {
            let left = try Left(flushed: false)
            // After a restart a new segment is begun.
            let storage = try left.open()
            storage.journal.append([Left.entry(Left.count + 1)], to: Left.group)
            left.files.syncsLeft = sync
            #expect(throws: StoreError.self) { try storage.commit(sync: true) }
            left.items.simulateCrash()
            #expect(try left.entries().starts(with: Left.all), "at sync \(sync)")
        }
    }
}
