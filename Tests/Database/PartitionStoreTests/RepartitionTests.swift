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
