import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import TestSupport
import Testing

@Suite("Parents and heirs") struct RepartitionTests {
    private static let halves = KeyRange.splitEvenly(2)

    /// A parent that has begun to hand over at its last entry.
    private func parent(id: UInt64 = 1, range: KeyRange = .whole) throws -> Rig {
        var rig = Rig(id: id, isGlobal: false, range: range)
        for number in 0..<12 where range.contains(Rig.key("k\(number)", 1).bytes) {
            try rig.run(Rig.put("k\(number)", 1, number))
        }
        rig.append(rig.partition.makeTransferProposal(.began(PartitionID(8), catalog: 5)))
        try rig.settle()
        return rig
    }

    private func copy(of rig: Rig) throws -> [PartitionTransferBatch] {
        var parts: [PartitionTransferBatch] = []
        var position: PartitionCopyCursor? = PartitionCopyCursor()
        while let from = position {
            let part = try rig.partition.nextCopyChunk(
                from: from,
                bytesMax: .max,
                recordsMax: 5,
                rig.store
            )
            parts.append(part.transferBatch)
            position = part.next
        }
        return parts
    }

    /// Closes a parent; returns all that changed since it began.
    private func close(_ rig: inout Rig) throws -> PartitionTransferBatch {
        let start = try #require(rig.partition.transfer?.start)
        rig.append(
            try #require(
                rig.partition.makeClosePartitionProposal(cursor: start, now: rig.clocks.wall)
            )
        )
        try rig.settle()
        var collector = TransferChangeCollector(rig.partition.id, after: start, bytesMax: .max)
        for index in Int(start)..<rig.log.count {
            try collector.collectLogEntry(rig.log[index], at: UInt64(index + 1))
        }
        return rig.partition.makeTransferBatch(from: collector)
    }

    private func give(_ bequests: [PartitionTransferBatch], to child: inout Rig) throws {
        for transferBatch in bequests {
            let share = transferBatch.filtered(toRange: child.partition.range)
            if case .proposal(let proposal) = try child.partition.evaluateTransferBatch(
                share,
                store: child.store
            ) {
                child.append(proposal)
            }
            try child.settle()
        }
    }

    @Test("child partitions get the parent's final items despite late duplicates")
    func split() throws {
        var parent = try self.parent()
        let copy = try self.copy(of: parent)
        try parent.run(Rig.put("k1", 1, 100))
        try parent.run(Rig.delete("k2", 1))
        let rest = try self.close(&parent)
        var records: [ItemKey: ItemRecord] = [:]
        var logs: [[UInt8]] = parent.log.filter { $0.first != parent.log[0].first }
        for (place, range) in Self.halves.enumerated() {
            var child = Rig(id: 8 + UInt64(place), range: range, isChild: true)
            try self.give(copy, to: &child)
            try child.restart()
            #expect(child.partition.stage == .inheriting)
            try self.give([rest] + copy, to: &child)
            try child.restart()
            #expect(child.partition.stage == .open)
            #expect(child.partition.newestTimestamp == parent.partition.newestTimestamp)
            #expect(try child.partition.verifyAgainstStore(child.store) == [])
            records.merge(try child.records()) { one, _ in one }
            logs += child.log
        }
        #expect(try records == parent.records() && records.count == 11)
        #expect(
            try GoldenBytes("succession").differences(logs, from: FormatVersions.own.written) == []
        )
    }

    @Test("a merged partition opens when both parents have closed") func merge() throws {
        var child = Rig(id: 8, isChild: true)
        for (place, range) in Self.halves.enumerated() {
            #expect(child.partition.stage == .inheriting)
            var parent = try self.parent(id: 1 + UInt64(place), range: range)
            try self.give(try self.copy(of: parent) + [try self.close(&parent)], to: &child)
        }
        #expect(child.partition.stage == .open && child.partition.itemCount == 12)
    }

    /// Closes the parents, and returns a child of each range.
    private func children(_ ranges: [KeyRange], of parents: [Rig]) throws -> [Rig] {
        let first = (parents.map(\.partition.id.number).max() ?? 0) + 1
        var batches: [PartitionTransferBatch] = []
        for var parent in parents {
            let began = PartitionTransferCommand.began(PartitionID(first), catalog: 5)
            parent.append(parent.partition.makeTransferProposal(began))
            try parent.settle()
            batches += try self.copy(of: parent) + [try self.close(&parent)]
        }
        return try zip(first..., ranges).map { id, range in
            var child = Rig(id: id, range: range, isChild: true)
            try self.give(batches, to: &child)
            return child
        }
    }

    @Test("every shard has a child, however often its partition is split and merged")
    func manyShards() throws {
        var rig = Rig()
        let opening = rig.partition.makeShardLifecycleProposal(
            .init(StreamID(WallTime(nanoseconds: 1_000_000)), .new),
            catalog: 1,
            .init(),
            now: rig.clocks.wall
        )
        rig.append(try #require(opening))
        try rig.settle()
        for splits in 1...260 {
            let halves = try #require(KeyRange.whole.split(at: KeyBoundary(UInt64(splits) << 32)))
            let parents = try self.children([halves.lower, halves.upper], of: [rig])
            rig = try self.children([.whole], of: parents)[0]
            let before = parents.reduce(0) { $0 + $1.partition.streams.all[0].subShards.count }
            #expect(before == splits + 1)
            #expect(rig.partition.streams.open?.subShards.count == before)
        }
        try rig.restart()
    }

    @Test("a child has its own conflict ledger, so it records a resent losing write again")
    func resentLoser() throws {
        var source = Rig(region: 1, id: 50)
        try source.run(Rig.put("a", 1, 1))
        var part = try #require(try source.batch(after: ReplicationCursor()))
        part.extent = .backfill
        part.changes[0].ordinal = 0
        var parent = Rig(region: 0, id: 60)
        parent.wall = 9_000_000
        try parent.run(Rig.put("a", 1, 2))
        _ = try parent.receive(part)
        try parent.settle()
        let losers = try parent.conflicts().map(\.loser)
        let again = try self.children(Self.halves, of: [parent]).flatMap { child in
            var child = child
            _ = try child.receive(part)
            try child.settle()
            return try child.conflicts().map(\.loser)
        }
        #expect(losers.count == 1 && again == losers)
    }

    @Test("a closed partition takes no write, also after a restart") func closed() throws {
        var parent = try self.parent()
        _ = try self.close(&parent)
        try parent.restart()
        let write = Rig.put("k1", 1, 100)
        let decided = try parent.partition.evaluateWrite(
            write,
            clocks: &parent.clocks,
            store: parent.store
        )
        guard case .proposal(let proposal, _) = decided else { throw StoreError.io("no proposal") }
        #expect(!parent.partition.allowsProposal(proposal))
    }

    @Test("a partition with a write intent does not close") func marked() throws {
        var parent = try self.parent()
        let share = PartitionSubtransaction(
            OriginTransactionInfo(TransactionID(time: 5, number: 1), writes: 2),
            home: PartitionID(2),
            token: nil,
            isSinglePartition: false,
            actions: [Rig.put("k1", 1, 100)]
        )
        let decided = try parent.partition.evaluatePrepare(
            share,
            clocks: &parent.clocks,
            store: parent.store
        )
        guard case .proposals(let marks, _) = decided else { throw StoreError.io("no marks") }
        parent.append(marks[0])
        #expect(
            parent.partition.makeClosePartitionProposal(cursor: 0, now: parent.clocks.wall) == nil
        )
    }
}
