import DataModel
import Expressions
import GlobalReplication
import PartitionStore
import Primitives
import Testing

@Suite("What transactions mark and make in a partition") struct TransactionTests {
    private static let tag = OriginTransactionInfo(TransactionID(time: 5, number: 1), writes: 2)
    private static let other = OriginTransactionInfo(TransactionID(time: 6, number: 2), writes: 1)

    private static func share(
        _ tag: OriginTransactionInfo,
        home: UInt64 = 9,
        isWhole: Bool = false,
        token: IdempotencyTokenAndHash? = nil,
        _ actions: WriteRequest...
    ) -> PartitionSubtransaction {
        PartitionSubtransaction(
            tag,
            home: PartitionID(home),
            token: token,
            isSinglePartition: isWhole,
            actions: actions
        )
    }

    private static func check(_ partition: String, _ text: String) throws -> WriteRequest {
        WriteRequest(key: Rig.key(partition, 1), action: .check, condition: try Rig.condition(text))
    }

    @Test("every reason of a cancellation waits for the write that it rests on")
    func uncommitted() throws {
        let update = try Rig.update("SET v = absent + :v", 1)
        let actions = [
            try Self.check("a", "attribute_not_exists(p)"),
            try Self.check("a", "attribute_exists(p)"),
            WriteRequest(key: Rig.key("a", 1), action: .update(update, key: Rig.item("a", 1))),
        ]
        for action in actions {
            var rig = Rig(isGlobal: false)
            _ = try rig.evaluate(Rig.put("a", 1, 1))
            let share = Self.share(Self.tag, action, try Self.check("b", "attribute_exists(p)"))
            guard
                case .rejected(_, dependsOn: 1) =
                    try rig.partition.evaluatePrepare(share, clocks: &rig.clocks, store: rig.store)
            else {
                Issue.record("\(action) is answered at once")
                continue
            }
        }
    }

    @Test("a write intent locks an existing or absent item until it is released")
    func marks() throws {
        var rig = Rig(isGlobal: false)
        try rig.run(Rig.put("a", 1, 1))
        let share = Self.share(
            Self.tag,
            Rig.put("a", 1, 2),
            try Self.check("b", "attribute_not_exists(p)")
        )
        #expect(try rig.prepare(share))
        for name in ["a", "b"] {
            #expect(throws: WriteError.held(by: Self.tag.id)) {
                _ = try rig.evaluate(Rig.put(name, 1, 5))
            }
            #expect(try !rig.prepare(Self.share(Self.other, Rig.put(name, 1, 5))))
        }
        try rig.settle()
        // The process dies and comes back with the marks.
        try rig.restart()
        #expect(throws: WriteError.held(by: Self.tag.id)) {
            _ = try rig.evaluate(Rig.put("b", 1, 5))
        }
        #expect(try rig.partition.get(Rig.key("a", 1), rig.store) == Rig.item("a", 1, 1))
        #expect(try rig.commit(Self.tag.id))
        #expect(try rig.partition.get(Rig.key("a", 1), rig.store) == Rig.item("a", 1, 2))
        #expect(try rig.partition.get(Rig.key("b", 1), rig.store) == nil)
        #expect(try !rig.commit(Self.tag.id), "a late repetition finds nothing")
        try rig.run(Rig.put("b", 1, 5))
        #expect(rig.partition.hasNoIntents && rig.partition.checkInvariants() == [])
    }

    @Test("a remote write between prepare and commit loses and is recorded as a conflict")
    func remoteInBetween() throws {
        var rig = Rig(region: 0)
        var elsewhere = Rig(region: 1)
        #expect(try rig.prepare(Self.share(Self.tag, Rig.put("a", 1, 1))))
        try rig.settle()
        elsewhere.wall = rig.wall + 1_000
        try elsewhere.run(Rig.put("a", 1, 7))
        let batch = try #require(try elsewhere.batch(after: ReplicationCursor()))
        _ = try rig.receive(batch)
        try rig.settle()
        #expect(try rig.partition.get(Rig.key("a", 1), rig.store) == Rig.item("a", 1, 7))
        #expect(try rig.commit(Self.tag.id))
        #expect(try rig.partition.get(Rig.key("a", 1), rig.store) == Rig.item("a", 1, 1))
        let conflict = try #require(try rig.conflicts().first)
        #expect(conflict.relation == .concurrent && conflict.loser.region == RegionID(1))
        #expect(conflict.winnerTransaction == Self.tag && conflict.loserTransaction == nil)
    }

    @Test("a prepared transaction commits even if the wall clock is set back")
    func wallClock() throws {
        var rig = Rig(isGlobal: false, mode: .wall)
        rig.wall = 5_000
        try rig.run(Rig.put("a", 1, 1))
        rig.wall = 4_000
        #expect(try !rig.prepare(Self.share(Self.tag, Rig.put("a", 1, 2))), "late from the start")
        rig.wall = 6_000
        #expect(try rig.prepare(Self.share(Self.tag, Rig.put("a", 1, 2))))
        try rig.settle()
        rig.wall = 1_000
        #expect(try rig.commit(Self.tag.id))
        #expect(try rig.partition.get(Rig.key("a", 1), rig.store) == Rig.item("a", 1, 2))
        #expect(try rig.conflicts().isEmpty)
    }

    @Test("changes of a transaction go to other regions with its name")
    func changes() throws {
        var rig = Rig()
        let share = Self.share(Self.tag, isWhole: true, Rig.put("a", 1, 1), Rig.put("b", 1, 1))
        #expect(try rig.prepare(share))
        try rig.settle()
        try rig.run(Rig.put("a", 1, 2))
        let batch = try #require(try rig.batch(after: ReplicationCursor()))
        #expect(batch.changes.map(\.transaction) == [Self.tag, nil])
        #expect(
            batch.changes.last?.coalescedTransactions == [Self.tag],
            "the later change stands for both"
        )
        var target = Rig(region: 1)
        _ = try target.receive(batch)
        let applied = try #require(try target.apply().first?.inbound)
        #expect(applied.transactions.count == 2 && Set(applied.transactions) == [Self.tag])
    }

    @Test("transaction decisions and tokens expire after the retention period")
    func forgetting() throws {
        var rig = Rig()
        let use = IdempotencyTokenAndHash(token: [1, 2, 3], fingerprint: 7)
        let share = Self.share(Self.tag, home: 1, isWhole: true, token: use, Rig.put("a", 1, 1))
        #expect(try rig.prepare(share))
        try rig.settle()
        #expect(
            try rig.partition.idempotencyRecord(for: use.token, in: rig.store)?.readUnits == [2]
        )
        #expect(try !rig.prepare(share), "a repetition changes nothing")
        let early = try rig.partition.expiredTransactionRecords(after: nil, rig.clocks, rig.store)
        #expect(early.proposal == nil && early.next == nil)
        // One clock alone may have been set, or have stood while the machine slept.
        rig.wall += TransactionLimits.retention
        #expect(
            try rig.partition.expiredTransactionRecords(after: nil, rig.clocks, rig.store).proposal
                == nil
        )
        rig.clocks.now = rig.clocks.now + TransactionLimits.retention
        let late = try rig.partition.expiredTransactionRecords(after: nil, rig.clocks, rig.store)
        rig.append(try #require(late.proposal))
        try rig.settle()
        #expect(try rig.partition.idempotencyRecord(for: use.token, in: rig.store) == nil)
    }

    @Test("a transaction decision does not expire before it is executed")
    func unfinished() throws {
        var rig = Rig()
        #expect(try rig.prepare(Self.share(Self.tag, home: 1, Rig.put("a", 1, 1))))
        // Of a large transaction, executed in several entries, some may be lost with a leader.
        let command = rig.partition.evaluateAbort(
            of: TransactionID(time: 1, number: 1),
            recordsAbort: true,
            clocks: rig.clocks
        )
        rig.append(try #require(command))
        try rig.settle()
        rig.wall += TransactionLimits.retention
        rig.clocks.now = rig.clocks.now + TransactionLimits.retention
        rig.append(rig.partition.makeCleanupProposal(deletingDecisions: [Self.tag.id]))
        let late = try rig.partition.expiredTransactionRecords(after: nil, rig.clocks, rig.store)
        #expect(late.proposal != nil && late.committed.isEmpty)
        #expect(try rig.commit(Self.tag.id))
    }

    @Test("an idempotency token belongs to its first request until released or expired")
    func claims() throws {
        var rig = Rig()
        let first = IdempotencyTokenAndHash(token: [1], fingerprint: 7)
        let second = IdempotencyTokenAndHash(token: [1], fingerprint: 8)
        let ids = (1...4).map { TransactionID(time: $0, number: 1) }
        func claim(_ use: IdempotencyTokenAndHash, _ id: TransactionID) throws -> UInt64 {
            try rig.partition.claimIdempotencyToken(
                use,
                by: id,
                clocks: rig.clocks,
                store: rig.store
            )
        }
        #expect(try claim(first, ids[0]) == 7)
        #expect(try claim(first, ids[1]) == 7, "the same request again")
        #expect(try claim(second, ids[2]) == 7)
        rig.partition.releaseIdempotencyToken(second, by: ids[2])
        rig.partition.releaseIdempotencyToken(first, by: ids[0])
        #expect(try claim(second, ids[2]) == 7, "the other one is still under way")
        rig.partition.releaseIdempotencyToken(first, by: ids[1])
        #expect(try claim(second, ids[2]) == 8)
        // Repeated queries do not keep it from expiring.
        for _ in 0..<10 {
            rig.clocks.now = rig.clocks.now + .seconds(10)
            _ = try claim(first, ids[3])
        }
        #expect(try claim(first, ids[3]) == 7)
    }
}

extension Rig {
    /// Decides a share and appends what comes of it; whether it is prepared, or done.
    fileprivate mutating func prepare(_ share: PartitionSubtransaction) throws -> Bool {
        let decided = try self.partition.evaluatePrepare(
            share,
            clocks: &self.clocks,
            store: self.store
        )
        guard case .proposals(let proposals, _) = decided else { return false }
        for proposal in proposals { self.append(proposal) }
        return true
    }

    /// Commits the write intents, and returns whether there were any.
    fileprivate mutating func commit(_ id: TransactionID) throws -> Bool {
        let decided = try self.partition.evaluateCommit(
            of: id,
            writes: nil,
            details: nil,
            clocks: &self.clocks,
            store: self.store
        )
        guard case .proposals(let proposals, _) = decided else { return false }
        for proposal in proposals { self.append(proposal) }
        try self.settle()
        return true
    }
}
