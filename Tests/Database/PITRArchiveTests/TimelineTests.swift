import DataModel
import GlobalReplication
import PITRArchive
import PartitionStore
import Primitives
import Testing

@Suite("A table at any moment") struct TimelineTests {
    private let vault = MemoryBackupStore()

    /// Copied at 10; blocks reach 25 and 45.
    private func leader() throws -> Leader {
        let leader = try Leader(self.vault)
        try leader.write("a", 1, at: 10)
        try Leader.copy([leader])
        try leader.write("b", 2, at: 20)
        try leader.reach(25)
        try leader.write("a", nil, at: 30)
        try leader.write("b", 3, at: 40)
        try leader.reach(45)
        return leader
    }

    @Test("a change counts from its moment on, to the nanosecond") func moments() throws {
        _ = try self.leader()
        let tables: [UInt64: [String: Int]] = [
            10: ["a": 1], 19: ["a": 1], 20: ["a": 1, "b": 2], 29: ["a": 1, "b": 2], 30: ["b": 2],
            40: ["b": 3], 45: ["b": 3],
        ]
        for (time, table) in tables {
            #expect(try self.vault.values(at: time) == table)
            #expect(try self.vault.values(at: time, sliceBytes: 40) == table)
        }
        #expect(try self.vault.window == 10...45)
        #expect(throws: ArchiveError.tooEarly(earliest: .at(10))) { try self.vault.values(at: 9) }
        #expect(throws: ArchiveError.unreached(latest: .at(45))) { try self.vault.values(at: 46) }
    }

    @Test("changes after a restore time are counted") func laterChanges() throws {
        _ = try self.leader()
        let history = try RestorableTableHistory(self.vault)
        for (time, count) in [19: 3, 20: 2, 45: 0] as [UInt64: Int] {
            let table = try history.pointInTimeTable(at: .at(time))
            #expect(try history.countChanges(after: table) == count)
        }
    }

    @Test("a write timestamped at or before the watermark takes effect just after it")
    func promise() throws {
        let leader = try self.leader()
        try leader.write("c", 1, at: 45)
        try leader.write("d", 1, at: 5)
        try leader.reach(50)
        #expect(try self.vault.values(at: 45) == ["b": 3])
        #expect(try self.vault.values(at: 46) == ["b": 3, "c": 1, "d": 1])
    }

    @Test("between two moments an item changes once, and one that came and went not at all")
    func changes() throws {
        let leader = try self.leader()
        try leader.write("c", 1, at: 50)
        try leader.write("c", nil, at: 51)
        try leader.write("b", 4, at: 52)
        try leader.reach(60)
        var told: [UInt64: [Int?]] = [:]
        let table = try RestorableTableHistory(self.vault).pointInTimeTable(
            at: .at(60),
            since: .at(20)
        )
        try table.forEachChange(since: .at(20), part: 0) { change in
            told[change.time.nanoseconds] = [change.former?.value, change.current?.value]
            return true
        }
        #expect(told == [30: [1, nil], 52: [2, 4]])
    }

    // MARK: What disks and crashes do

    @Test("a file that is cut at any byte gives the moments of its whole blocks") func cut() throws
    {
        let file = try #require(try self.leader().file)
        let bytes = try #require(self.vault.files[file])
        let first = try #require(ArchiveBlock.decodeLengths(bytes)).whole
        for length in bytes.indices {
            self.vault.files[file] = Array(bytes[..<length])
            #expect(try self.vault.window == (length < first ? nil : 10...25), "\(length) bytes")
        }
        #expect(try self.vault.values(at: 25) == ["a": 1, "b": 2])
    }

    @Test("a corrupt byte in a log gives either the correct table or an error") func rot() throws {
        let file = try #require(try self.leader().file)
        let bytes = try #require(self.vault.files[file])
        var unnoticed = 0
        for place in bytes.indices {
            self.vault.files[file] = bytes
            self.vault.files[file]?[place] ^= 1 << (place % 8)
            guard let values = try? self.vault.values(at: 45) else { continue }
            #expect(values == ["b": 3], "byte \(place)")
            unnoticed += 1
        }
        // The lengths at the blocks' ends only make it quicker.
        #expect(unnoticed == 2 * ArchiveBlock.tailBytes)
    }

    @Test("a snapshot with a damaged or missing item is reported as corrupt") func rottenCopy()
        throws
    {
        _ = try self.leader()
        func expectDamaged() {
            let error = #expect(throws: ArchiveError.self) { try self.vault.values(at: 20) }
            if case .corrupt? = error { return }
            Issue.record("\(String(describing: error))")
        }
        let copy = try #require(self.vault.snapshots[1])
        for place in copy.manifest.indices {
            self.vault.snapshots[1]?.manifest[place] ^= 0x10
            expectDamaged()
            self.vault.snapshots[1] = copy
        }
        let store = try #require(copy.stores["n1"])
        let key = PartitionStoreKeys.itemRecordKey(PartitionID(1), try Leader.request("a", 1).key)
        var record = try #require(try store.get(.item, key))
        record[record.count - 1] ^= 1
        for value in [record, nil] {
            store.writeImmediately(.item, key: key, value: value)
            expectDamaged()
        }
    }

    @Test("the next leader's log covers damaged blocks without duplicating changes")
    func overlap() throws {
        let leader = try self.leader()
        let file = try #require(leader.file)
        leader.beginFile(after: 2)
        try leader.write("a", 5, at: 50)
        try leader.reach(55)
        #expect(
            try RestorableTableHistory(self.vault).pointInTimeTable(at: .at(55)).itemCountAndSize()
                .items
                == 2
        )
        self.vault.files[file]?.removeLast(20)
        self.vault.files[file]?[80] ^= 1
        #expect(try self.vault.window == 10...55)
        #expect(try self.vault.values(at: 20) == ["a": 1, "b": 2])
        #expect(try self.vault.values(at: 55) == ["a": 5, "b": 3])
    }

    @Test("a gap ends the window, and the next copy begins another") func gap() throws {
        let leader = try self.leader()
        let retention = ArchiveRetention(keptFor: 1_000, bytesMax: .max)
        #expect(try !RestorableTableHistory(self.vault).needsSnapshot(retention, now: .at(60)))
        try leader.write("lost", 1, at: 50)
        leader.beginFile(after: leader.partition.appliedIndex)
        try leader.reach(60)
        #expect(try self.vault.window == 10...45)
        #expect(try RestorableTableHistory(self.vault).needsSnapshot(retention, now: .at(60)))
        try Leader.copy([leader])
        try leader.reach(70)
        #expect(try self.vault.window == 60...70)
        #expect(try self.vault.values(at: 70) == ["b": 3, "lost": 1])
        #expect(try self.vault.values(at: 45) == ["b": 3])
        #expect(throws: ArchiveError.unreached(latest: .at(45))) { try self.vault.values(at: 55) }
    }

    // MARK: Lineage and retention

    /// Six items, all rewritten at 20 by a parent, at 30 by its children and at 40 by theirs.
    private func lineage() throws -> Leader {
        func write(_ value: Int, _ leaders: [Leader]) throws {
            for leader in leaders {
                for number in 0..<6 { try leader.write("k\(number)", value, at: UInt64(value)) }
            }
        }
        let parent = try Leader(self.vault)
        try write(10, [parent])
        try Leader.copy([parent])
        try write(20, [parent])
        let halves = try zip(2..., KeyRange.splitEvenly(2)).map {
            try Leader(self.vault, id: $0, range: $1, isChild: true)
        }
        try parent.bequeath(to: halves)
        try write(30, halves)
        try halves[0].reach(35)
        #expect(try self.vault.window == nil, "the other heir has told nothing yet")
        try halves[1].reach(33)
        #expect(try self.vault.window == 10...33)
        let whole = try Leader(self.vault, id: 4, isChild: true)
        for half in halves { try half.bequeath(to: [whole]) }
        try write(40, [whole])
        try whole.reach(45)
        return whole
    }

    @Test("the restore window is continuous through a split and a merge") func children() throws {
        _ = try self.lineage()
        #expect(try self.vault.window == 10...45)
        for time in [10, 19, 20, 29, 30, 39, 40, 45] {
            let values = try self.vault.values(at: UInt64(time))
            #expect(Array(values.values) == [Int](repeating: time / 10 * 10, count: 6))
        }
    }

    @Test("a superseded snapshot is pruned together with the logs that only it needs")
    func retention() throws {
        let whole = try self.lineage()
        try Leader.copy([whole])
        let closed = try #require(whole.file)
        let retention = ArchiveRetention(keptFor: 100, bytesMax: .max)
        let timeline = try RestorableTableHistory(self.vault)
        #expect(timeline.obsoleteFiles == [])
        #expect(
            [144, 145].map { timeline.expiredSnapshotCount(retention, now: .at($0)) } == [0, 1]
        )
        #expect([95, 96].map { timeline.needsSnapshot(retention, now: .at($0)) } == [false, true])
        self.vault.snapshots[1] = nil
        // The child's file may still grow.
        #expect(
            try RestorableTableHistory(self.vault).obsoleteFiles.map(\.partition.number) == [
                1, 2, 3,
            ]
        )
        whole.beginFile()
        try whole.write("k0", nil, at: 50)
        try whole.reach(55)
        let expendable = try RestorableTableHistory(self.vault).obsoleteFiles
        #expect(expendable.count == 4 && expendable.last == closed)
        for file in expendable { self.vault.files[file] = nil }
        #expect(try self.vault.window == 45...55)
        #expect(try [45, 55].map { try self.vault.values(at: $0).count } == [6, 5])
    }

    // MARK: Transactions

    @Test(
        "a part of a transaction counts from the decision, which no watermark passes meanwhile",
        arguments: [0, 1_000_000] as [UInt64]
    )
    func transaction(sleep: UInt64) throws {
        let leader = try self.leader()
        let tag = OriginTransactionInfo(TransactionID(time: 1, requestHash: 1, nonce: 1), writes: 1)
        let share = PartitionSubtransaction(
            tag,
            home: PartitionID(9),
            token: nil,
            isSinglePartition: false,
            actions: [try Leader.request("c", 1)]
        )
        leader.clocks.now = Instant(nanoseconds: 50)
        let prepared = try leader.partition.evaluatePrepare(
            share,
            clocks: &leader.clocks,
            store: leader.store
        )
        if case .proposals(let proposals, _) = prepared { try proposals.forEach(leader.run) }
        // The machine sleeps, which only wall clocks count.
        if sleep > 0 {
            leader.clocks.hybrid.setWallClockOrigin(sleep, now: Instant(nanoseconds: 65))
        }
        try leader.reach(70)
        #expect(try #require(try self.vault.window).upperBound < 50)
        let committed = try leader.partition.evaluateCommit(
            of: tag.id,
            writes: nil,
            details: nil,
            decidedAt: .at(60),
            clocks: &leader.clocks,
            store: leader.store
        )
        if case .proposals(let proposals, _) = committed { try proposals.forEach(leader.run) }
        try leader.reach(80)
        #expect(try [59, 60].map { try self.vault.values(at: $0)["c"] } == [nil, 1])
    }
}
