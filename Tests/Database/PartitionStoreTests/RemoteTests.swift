// Tier: quick

import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import Testing

@Suite("Other regions' batches")
struct RemoteTests {
    static let start = ReplicationCursor()

    /// A source with three changes of two keys.
    static func source() throws -> Rig {
        var rig = Rig(region: 1, id: 50)
        for (sort, value) in [(1, 1), (2, 2), (1, 3)] {
            rig.clocks.now = rig.clocks.now + 1_000
            _ = try rig.run(Rig.put("a", sort, value))
        }
        return rig
    }

    @Test("several changes of a key become the last, and the extent counts all")
    func coalescing() throws {
        let batch = try #require(try Self.source().batch(after: Self.start))
        #expect(batch.extent == .following(previous: 0, upTo: 3))
        #expect(batch.changes.map(\.ordinal) == [2, 3])
        #expect(batch.epoch == 50 && batch.source == RegionID(1))
    }

    @Test("changes are coalesced in short and long batches alike", arguments: [1, 3, 8, 12])
    func coalescing(keys: Int) throws {
        var rig = Rig(region: 1, id: 50)
        for step in 0..<2 * keys { try rig.run(Rig.put("a", step % keys, step)) }
        let batch = try #require(try rig.batch(after: Self.start))
        #expect(batch.changes.map { Int($0.ordinal) } == Array(keys + 1...2 * keys))
    }

    @Test(
        "each write is measured once, with its item, however batches are cut and resent",
        arguments: 1...40 as ClosedRange<UInt64>
    )
    func coalescedWritesAreMeasured(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var (source, target) = (Rig(region: 1, id: 50), Rig(region: 0, id: 60))
        var cursors = [Self.start]
        var unmeasured: [(key: Int, at: Instant)] = []
        var keys: [Int] = []
        var received: UInt64 = 0
        while keys.count < 30 || received < keys.count {
            for _ in 0...random.next(below: 8) where keys.count < 30 {
                let key = Int(random.next(below: 4))
                source.clocks.now = source.clocks.now + 1_000
                try source.run(Rig.put("a", key, keys.count))
                keys.append(key)
                unmeasured.append((key, source.clocks.now))
                cursors.append(try source.collect(after: Self.start).cursor)
            }
            let start = cursors[Int(received - min(received, random.next(below: 3)))]
            var reader = ByteReader(try #require(try source.batch(after: start)).encoded)
            let batch = try ChangeBatch(from: &reader)
            let evaluation = try target.partition.evaluateRemoteBatch(
                batch,
                unitsMax: 1 + Int(random.next(below: 3)),
                clocks: &target.clocks,
                store: target.store
            )
            if case .proposal(let proposal, _) = evaluation { target.append(proposal) }
            let applied = try #require(try target.apply().last?.inbound)
            received = applied.ordinal
            let outdated = Set(keys.dropFirst(Int(received)))
            #expect(
                applied.committedAt.sorted()
                    == unmeasured.filter { !outdated.contains($0.key) }.map(\.at)
            )
            unmeasured.removeAll { !outdated.contains($0.key) }
        }
    }

    @Test("a batch is cut at its limit and continues behind it; other entries are passed")
    func cutting() throws {
        var rig = try Self.source()
        let cursor = ReplicationCursor(index: 3, totals: rig.partition.totals)
        let joined = HybridTimestamp(time: 7, region: RegionID(1))
        let record = OutboundCursor(to: RegionID(0), since: joined, cursor)
        rig.append(rig.partition.makeReplicationCursorProposal(record))
        try rig.settle()
        let first = try rig.collect(after: Self.start, bytesMax: 1)
        #expect(first.cursor.index == 1 && first.cursor.totals.changes == 1)
        let rest = try rig.collect(after: first.cursor)
        #expect(rest.cursor.index == 4 && rest.cursor.totals == rig.partition.totals)
        #expect(
            try rig.batch(after: ReplicationCursor(index: 3, totals: rig.partition.totals)) == nil
        )
        #expect(rig.partition.replicationCursor(to: RegionID(0), since: joined) == cursor)
        // Of a later membership of the region nothing is known.
        #expect(rig.partition.replicationCursor(to: RegionID(0), since: .zero) == nil)
        try rig.restart()
        #expect(rig.partition.replicationCursor(to: RegionID(0), since: joined) == cursor)
    }

    @Test("inbound batches are checked for duplicates and gaps, also after a restart")
    func order() throws {
        let source = try Self.source()
        var target = Rig(region: 0, id: 60)
        let first = try source.collect(after: Self.start, bytesMax: 1)
        let second = try #require(try source.batch(after: first.cursor))
        let whole = try #require(try source.batch(after: Self.start))
        #expect(try target.receive(second) == .gap(have: 0))
        _ = try target.receive(whole)
        #expect(try target.receive(whole) == .duplicate(have: 0), "proposed, and may be lost")
        target.partition.resignedLeadership()
        target.log = []
        target.partition.becameLeader()
        guard case .proposal = try target.receive(whole) else {
            Issue.record("the batch was lost with its leader and must be decided again")
            return
        }
        let applied = try target.apply()
        #expect(applied.last?.inbound?.ordinal == 3)
        #expect(applied.last?.inbound?.committedAt.map(\.nanoseconds) == [2_001, 3_001, 1_001])
        #expect(try target.receive(second) == .duplicate(have: 3))
        try target.commitTurn()
        try target.restart()
        #expect(try target.receive(second) == .duplicate(have: 3))
        #expect(target.partition.totals.changes == 0, "not this region's changes")
    }

    enum FirstCopy: CaseIterable { case proposed, lost, applied, stored, restarted, overwritten }

    @Test("a losing write that is resent is one conflict", arguments: FirstCopy.allCases)
    func resentLoser(first: FirstCopy) throws {
        var source = Rig(region: 1, id: 50)
        try source.run(Rig.put("a", 1, 1))
        var target = Rig(region: 0, id: 60)
        target.wall = 9_000_000
        try target.run(Rig.put("a", 1, 2))
        var copy = try #require(try source.batch(after: Self.start))
        copy.extent = .backfill
        copy.changes[0].ordinal = 0
        _ = try target.receive(copy)
        switch first {
        case .proposed: break
        case .lost, .applied:
            target.partition.resignedLeadership()
            if first == .lost { target.log.removeLast() }
            try target.apply()
            target.partition.becameLeader()
        case .stored, .restarted, .overwritten:
            try target.settle()
            if first == .restarted { try target.restart() }
            if first == .overwritten { try target.run(Rig.put("a", 1, 3)) }
        }
        _ = try target.receive(copy)
        _ = try target.receive(try #require(try source.batch(after: Self.start)))
        try target.settle()
        #expect(try target.conflicts().map(\.loser) == [copy.changes[0].version.timestamp])
        #expect(target.partition.conflictCounts.concurrent == 1)
    }

    @Test("an inbound batch larger than one command is applied in parts")
    func cut() throws {
        var source = Rig(region: 1, id: 50)
        let padding = [UInt8](repeating: 0x78, count: 300_000)
        for sort in 0..<30 {
            var item = Rig.item("a", sort, sort).unpacked()
            item[Array("pad".utf8)] = .string(padding)
            let write = WriteRequest(key: Rig.key("a", sort), action: .put(Item(item)))
            _ = try source.evaluate(write)
        }
        try source.settle()
        let whole = try #require(try source.batch(after: Self.start))
        var target = Rig(region: 0, id: 60)
        var cuts: [UInt64] = []
        while true {
            let decided = try target.receive(whole)
            guard case .proposal(let proposal, let counts) = decided else { break }
            #expect(proposal.payload.count < 8 << 20)
            try target.settle()
            guard let cut = counts.cutAt else { break }
            cuts.append(cut)
        }
        #expect(!cuts.isEmpty && cuts == cuts.sorted())
        #expect(try target.receive(whole) == .duplicate(have: 30))
        #expect(try target.records() == (try source.records()))
    }

    @Test("a repeated batch changes nothing and counts as superseded")
    func again() throws {
        var whole = try #require(try Self.source().batch(after: Self.start))
        var target = Rig(region: 0, id: 60)
        _ = try target.receive(whole)
        try target.settle()
        let before = try target.records()
        whole.extent = .backfill
        guard case .proposal(_, let counts) = try target.receive(whole) else {
            Issue.record("a backfill is always decided")
            return
        }
        #expect(counts.won == 0 && counts.superseded == 2 && counts.conflicts == 0)
        try target.settle()
        #expect(try target.records() == before)
    }

    @Test("a batch of another table, range or region is refused whole")
    func malformed() throws {
        let whole = try #require(try Self.source().batch(after: Self.start))
        var target = Rig(region: 0, id: 60)
        var wrongItem = whole
        wrongItem.changes[0].image = Rig.item("b", 2, 2).bytes
        #expect(try target.receive(wrongItem) == .malformed)
        var noItem = whole
        noItem.changes[0].image = [9, 9, 9]
        #expect(try target.receive(noItem) == .malformed)
        var wrongKey = whole
        wrongKey.changes[1].key[9] ^= 1
        #expect(try target.receive(wrongKey) == .malformed)
        var wrongRegion = whole
        wrongRegion.source = RegionID(2)
        #expect(try target.receive(wrongRegion) == .malformed)
        let token = Rig.key("a", 1).token
        var notItsOwn = whole
        notItsOwn.range = KeyRange(first: token + 1, last: .max)
        #expect(try target.receive(notItsOwn) == .malformed)
        #expect(target.log.isEmpty)
    }

    @Test("an older put that arrives after a newer delete does not bring the item back")
    func noResurrection() throws {
        let source = try Self.source()
        let whole = try #require(try source.batch(after: Self.start))
        var target = Rig(region: 0, id: 60)
        // Newer by the clock, and concurrent.
        target.wall = source.wall + 1_000
        try target.run(Rig.put("a", 1, 9))
        try target.run(Rig.delete("a", 1))
        _ = try target.receive(whole)
        try target.settle()
        #expect(try target.partition.get(Rig.key("a", 1), target.store) == nil)
        #expect(target.partition.tombstoneCount == 1 && target.partition.itemCount == 1)
        let conflict = try #require(try target.conflicts().first)
        #expect(conflict.loser == source.clockTimestamp(of: Rig.key("a", 1)))
        #expect(conflict.relation == .concurrent && conflict.table == "music")
    }

    @Test("a conflict keeps both items, and how far the clock of a write was off")
    func ledgerExplains() throws {
        let exact: UInt64 = 5_000_000
        func rig(_ region: UInt8, now: UInt64, lead: Int64) -> Rig {
            var rig = Rig(region: region, id: 50 + UInt64(region), mode: .wall)
            rig.clocks.hybrid = HybridClock(
                mode: .wall,
                region: RegionID(region),
                unskewedOrigin: exact
            )
            rig.clocks.now = Instant(nanoseconds: now)
            rig.wall = UInt64(Int64(exact + now) + lead)
            return rig
        }
        var source = rig(1, now: 100, lead: 7_000)
        try source.run(Rig.put("a", 1, 1))
        var target = rig(0, now: 300, lead: -40)
        try target.run(Rig.put("a", 1, 2))
        _ = try target.receive(try #require(try source.batch(after: Self.start)))
        try target.settle()
        // Seen by now, and yet newer than what a slow clock gives the next write.
        try target.run(Rig.put("a", 1, 3))
        let conflicts = try target.conflicts()
        #expect(conflicts.map(\.relation) == [.concurrent, .skewInversion])
        #expect(conflicts.map(\.winnerLead) == [7_000, nil])
        #expect(conflicts.map(\.loserLead) == [nil, -39], "the second stamp of one instant")
        #expect(conflicts.map(\.decidedAtWall.nanoseconds) == [exact + 300, exact + 300])
        let images = [1, 2, 3].map { ConflictRecord.sizeLimitedImage(Rig.item("a", 1, $0).bytes) }
        #expect(conflicts.map(\.winnerImage) == [images[0], images[0]])
        #expect(conflicts.map(\.loserImage) == [images[1], images[2]])
    }

    @Test("wall stamps: a newer local write with a slow clock is acknowledged and lost")
    func skewInversion() throws {
        var source = Rig(region: 1, id: 50, mode: .wall)
        source.wall = 9_000_000
        try source.run(Rig.put("a", 1, 1))
        var target = Rig(region: 0, id: 60, mode: .wall)
        _ = try target.receive(try #require(try source.batch(after: Self.start)))
        try target.settle()
        let lost = try target.run(Rig.put("a", 1, 2))
        #expect(lost.outcome?.isLost == true && lost.outcome?.new == Rig.item("a", 1, 2))
        #expect(try target.partition.get(Rig.key("a", 1), target.store) == Rig.item("a", 1, 1))
        #expect(target.partition.totals.changes == 0, "nothing to tell other regions")
        #expect(target.partition.conflictCounts.skewInversions == 1)
        #expect(try target.conflicts().map(\.relation) == [.skewInversion])
        var hybrid = Rig(region: 0, id: 61)
        _ = try hybrid.receive(try #require(try source.batch(after: Self.start)))
        try hybrid.settle()
        #expect(try hybrid.run(Rig.put("a", 1, 2)).outcome?.isLost == false)
        #expect(hybrid.partition.conflictCounts == ConflictCounts())
    }

    @Test("wall timestamps: after a clock is corrected, only its skewed writes keep winning")
    func healedClock() throws {
        var source = Rig(region: 1, id: 50, mode: .wall)
        let (right, ahead) = (source.wall, source.wall + 9_000_000)
        source.wall = ahead
        try source.run(Rig.put("a", 1, 1))
        source.wall = right
        try source.run(Rig.put("a", 2, 1))
        var target = Rig(region: 0, id: 60, mode: .wall)
        _ = try target.receive(try #require(try source.batch(after: Self.start)))
        try target.settle()
        target.wall = right + 1
        #expect(try target.run(Rig.put("a", 1, 2)).outcome?.isLost == true)
        #expect(try target.run(Rig.put("a", 2, 2)).outcome?.isLost == false)
    }

    @Test("wall stamps: a clock that shows a time again stamps no item with it twice")
    func timeAgain() throws {
        var rig = Rig(region: 0, id: 60, mode: .wall)
        let first = try #require(try rig.run(Rig.put("a", 1, 1)).outcome?.timestamp)
        rig.wall -= 500
        #expect(try rig.run(Rig.put("a", 2, 1)).outcome?.isLost == false)
        rig.wall += 500
        let second = try #require(try rig.run(Rig.put("a", 1, 2)).outcome)
        #expect(second.isLost == false && second.timestamp?.time == first.time + 1)
    }

    @Test("a chunked backfill with concurrent writes converges to the source", arguments: 1...20)
    func backfill(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var source = Rig(region: 1, id: 50)
        for _ in 0..<60 { try source.run(Rig.put("a", Int(random.next(below: 40)), 1)) }
        var target = Rig(region: 0, id: 60)
        let begin = ReplicationCursor(
            index: source.partition.appliedIndex,
            totals: source.partition.totals
        )
        var after: ItemKey?
        repeat {
            let chunk = try source.partition.readBackfillChunk(
                after: after,
                bytesMax: 1 + Int(random.next(below: 500)),
                excluding: [],
                store: source.store
            )
            after = chunk.next
            let extent: ChangeBatch.ChangeSequenceRange =
                after == nil ? .backfilled(upTo: begin.totals.changes) : .backfill
            let batch = ChangeBatch(
                source: RegionID(1),
                epoch: 50,
                extent: extent,
                changes: chunk.changes
            )
            _ = try target.receive(batch)
            if random.randomBool(1, outOf: 4) { _ = try target.receive(batch) }
            try source.run(
                random.randomBool(1, outOf: 2)
                    ? Rig.delete("a", Int(random.next(below: 40)))
                    : Rig.put("a", Int(random.next(below: 40)), Int(random.next(below: 100)))
            )
            if random.randomBool(1, outOf: 2) { try target.settle() }
        } while after != nil
        _ = try target.receive(try #require(try source.batch(after: begin)))
        try target.settle()
        #expect(target.partition.digest == source.partition.digest, "seed \(seed)")
        #expect(try target.partition.verifyAgainstStore(target.store) == [])
        #expect(target.partition.conflictCounts == ConflictCounts())
    }

    @Test("a backfill leaves out what others send themselves")
    func backfillOrigin() throws {
        let source = try Self.source()
        var target = Rig(region: 0, id: 60)
        try target.run(Rig.put("b", 1, 1))
        _ = try target.receive(try #require(try source.batch(after: Self.start)))
        try target.settle()
        let own = try target.partition.readBackfillChunk(
            after: nil,
            bytesMax: .max,
            excluding: [RegionJoinRecord(RegionID(1), since: .zero)],
            store: target.store
        )
        #expect(own.changes.map(\.key) == [Rig.key("b", 1).bytes] && own.next == nil)
        // What a region wrote before it left and came back it does not know any more.
        let all = try target.partition.readBackfillChunk(
            after: nil,
            bytesMax: .max,
            excluding: [
                RegionJoinRecord(
                    RegionID(1),
                    since: HybridTimestamp(time: .max, region: RegionID(0))
                )
            ],
            store: target.store
        )
        #expect(all.changes.count > 1)
    }

    @Test("old tombstones are collected in bounded steps, unless a write is on its way")
    func tombstones() throws {
        var rig = Rig()
        for sort in 0..<10 { try rig.run(Rig.put("a", sort, 1)) }
        for sort in 0..<8 { try rig.run(Rig.delete("a", sort)) }
        let bound = rig.clocks.hybrid.last
        try rig.run(Rig.delete("a", 8))
        _ = try rig.evaluate(Rig.put("a", 3, 7))
        var after: ItemKey?
        var steps = 0
        repeat {
            let (proposal, next) = try rig.partition.tombstonesToCollect(
                before: bound,
                after: after,
                recordsMax: 4,
                rig.store
            )
            if let proposal { rig.append(proposal) }
            after = next
            steps += 1
        } while after != nil
        #expect(steps == 3)
        // Collected, but not visible: a put in between starts afresh.
        _ = try rig.evaluate(Rig.put("a", 0, 5))
        try rig.settle()
        // 7 was the last before the bound, 8 came after it.
        #expect(rig.partition.tombstoneCount == 2 && rig.partition.itemCount == 3)
        #expect(try rig.partition.verifyAgainstStore(rig.store) == [])
        #expect(try rig.partition.get(Rig.key("a", 3), rig.store) == Rig.item("a", 3, 7))
        #expect(try rig.partition.get(Rig.key("a", 0), rig.store) == Rig.item("a", 0, 5))
    }

    @Test("the ledger keeps its newest entries, and counts all")
    func ledgerLimit() throws {
        let record = ConflictRecord(
            table: "music",
            key: [],
            winner: HybridTimestamp(time: 2, region: RegionID(0)),
            loser: HybridTimestamp(time: 1, region: RegionID(1)),
            relation: .skewInversion,
            decidedBy: RegionID(0),
            decidedAt: .zero,
            decidedAtWall: WallTime(nanoseconds: 0),
            winnerImage: .deletion,
            loserImage: .deletion
        )
        // Kind 5: a local write that lost.
        var writer = ByteWriter()
        writer.writeU8(5)
        record.encode(into: &writer)
        var rig = Rig()
        let count = ConflictCounts.keptMax + 10
        for _ in 0..<count { rig.log.append(writer.bytes) }
        try rig.settle()
        #expect(rig.partition.conflictCounts.entries == count)
        #expect(rig.store.keyCount(in: .ledger) == Int(ConflictCounts.keptMax))
        let newest = try rig.partition.readConflicts(after: count - 3, max: 10, from: rig.store)
        #expect(newest.map(\.number) == [count - 2, count - 1, count])
        #expect(newest.allSatisfy { $0.record == record })
    }
}

extension Rig {
    fileprivate func clockTimestamp(of key: ItemKey) -> HybridTimestamp? {
        (try? self.partition.readStoredRecord(key, from: self.store))?.timestamp
    }
}
