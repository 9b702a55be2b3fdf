// Tier: quick

import GlobalReplication
import Primitives
import Testing

@Suite("Invariants of replication")
struct InvariantTests {
    static func cursor(_ index: UInt64, _ changes: UInt64) -> ReplicationCursor {
        ReplicationCursor(index: index, totals: LocalWriteTotals(changes: changes, bytes: changes))
    }

    @Test("a cursor on record ahead of the acknowledgements is reported")
    func cursors() {
        var stream = OutboundReplicationStream(from: Self.cursor(3, 1))
        _ = stream.trackOutgoingBatch(upTo: Self.cursor(5, 2), bytes: 10, now: .zero)
        #expect(stream.checkInvariants().isEmpty)
        stream.didProposeCursor(Self.cursor(5, 2), now: .zero)
        #expect(!stream.checkInvariants().isEmpty)
        _ = stream.acknowledge(upTo: 2)
        #expect(stream.checkInvariants().isEmpty)
    }

    @Test("a clock that was pushed out of its range is reported") func clock() {
        var clock = HybridClock(mode: .hybrid, region: RegionID(0))
        _ = clock.nextTimestamp(wall: WallTime(nanoseconds: 1))
        #expect(clock.checkInvariants().isEmpty)
        _ = clock.nextTimestamp(wall: WallTime(nanoseconds: 1 << 63))
        #expect(!clock.checkInvariants().isEmpty)
    }

    @Test("a hybrid version below what it has seen is reported") func vectors() throws {
        let timestamp = HybridTimestamp(time: 5, region: RegionID(0))
        let newer = HybridTimestamp(time: 9, region: RegionID(1))
        let vector = try #require(VersionVector(timestamp: timestamp, others: [newer]))
        #expect(vector.checkInvariants(isHybrid: false).isEmpty)
        #expect(!vector.checkInvariants(isHybrid: true).isEmpty)
    }

    @Test("a backlog meter keeps its invariants through commits and acknowledgements") func meter()
    {
        var meter = BacklogMeter(from: LocalWriteTotals())
        for change in 1...2_000 as ClosedRange<UInt64> {
            let at = Instant(nanoseconds: change)
            meter.recordCommit(LocalWriteTotals(changes: change, bytes: change), at: at)
            if change % 3 == 0 {
                meter.recordAcknowledgement(LocalWriteTotals(changes: change / 2))
            }
            #expect(meter.checkInvariants().isEmpty)
        }
        meter.recordAcknowledgement(LocalWriteTotals(changes: 2_000, bytes: 2_000))
        #expect(meter.checkInvariants().isEmpty)
    }
}
