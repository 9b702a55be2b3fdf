import DataModel
import GlobalReplication
import PartitionStore
import Primitives
import Testing

@Suite("Invariants of a partition")
struct InvariantTests {
    @Test("a partition keeps its invariants during and between turns") func sound() throws {
        var rig = ApplyRecordTests.recording(0)
        for write in ["a", "b", "c"] {
            _ = try rig.evaluate(ApplyRecordTests.put(write))
            #expect(rig.partition.checkInvariants().isEmpty)
        }
        try rig.apply(max: 2)
        #expect(rig.partition.checkInvariants().isEmpty)
        try rig.commitTurn()
        #expect(rig.partition.checkInvariants().isEmpty)
        rig.partition.resignedLeadership()
        try rig.settle()
        #expect(rig.partition.checkInvariants().isEmpty)
        #expect(try rig.partition.verifyAgainstStore(rig.store).isEmpty)
    }

    @Test("proposals may evict an inbound cursor long before they are applied")
    func evictedCursor() throws {
        var rig = Rig()
        for epoch in 1...InboundReplicationCursors.epochsMax + 4 {
            var source = Rig(region: 1, id: UInt64(epoch))
            try source.run(Rig.put("a", epoch, epoch))
            _ = try rig.receive(try #require(try source.batch(after: ReplicationCursor())))
        }
        while try !rig.apply(max: 1).isEmpty { #expect(rig.partition.checkInvariants().isEmpty) }
        #expect(rig.partition.inbound[RegionID(1), 1] == nil)
    }

    /// Entries that a leader decided for other contents than these, as after a log that was cut.
    @Test("an older version that replaces a newer one is reported, and so are wrong counts")
    func foreignEntries() throws {
        var source = Rig(region: 1)
        source.wall = 500
        try source.run(ApplyRecordTests.put("old"))
        let batch = try #require(try source.batch(after: ReplicationCursor()))
        var decider = Rig()
        _ = try decider.receive(batch)
        var rig = ApplyRecordTests.recording(0)
        try rig.run(ApplyRecordTests.put("new"))
        try rig.partition.applyLogEntry(decider.log[0], at: 2, rig.store)
        #expect(!rig.partition.checkInvariants().isEmpty)
        try rig.commitTurn()
        #expect(!(try rig.partition.verifyAgainstStore(rig.store)).isEmpty)
    }

    @Test("a cursor on record for what is not applied is reported") func cursors() throws {
        var rig = Rig()
        let cursor = ReplicationCursor(index: 7, totals: LocalWriteTotals(changes: 3, bytes: 3))
        rig.append(
            rig.partition.makeReplicationCursorProposal(
                OutboundCursor(to: RegionID(1), since: .zero, cursor)
            )
        )
        try rig.settle()
        #expect(!rig.partition.checkInvariants().isEmpty)
    }
}
