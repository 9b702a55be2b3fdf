import GlobalReplication
import PartitionStore
import Primitives
import Testing

/// Log entries hold instants of the monotonic clock, which restarts with the machine.
@Suite("Changes from before the machine was started anew") struct RebootTests {
    private static let before = Instant(nanoseconds: .seconds(100_000))
    private static let after = Instant(nanoseconds: .seconds(20))

    private static func source() throws -> Rig {
        var rig = Rig()
        rig.clocks.now = Self.before
        try rig.run(Rig.put("a", 1, 1))
        return rig
    }

    @Test("the replication delay does not hold back changes from before a reboot") func delay()
        throws
    {
        let rig = try Self.source()
        for (now, isHeld) in [(Self.before, true), (Self.after, false)] {
            let pace = OutboundChangeCollector.DelayPolicy(
                ReplicationDelay(delay: .seconds(1)),
                link: 1,
                now: now
            )
            var collector = OutboundChangeCollector(
                after: ReplicationCursor(),
                bytesMax: .max,
                pace: pace
            )
            try collector.collectLogEntry(rig.log[0], at: 1)
            #expect(collector.isEmpty == isHeld)
        }
    }

    @Test("changes from before a reboot record no lag sample") func lag() {
        var meter = LagMeter()
        meter.record(committedAt: Self.before, appliedAt: Self.after)
        #expect(meter.summary(lastSeconds: 60, now: Self.before).count == 0)
    }

    @Test("a conflict with a change from before a reboot reports no clock skew") func lead() throws
    {
        var rig = Rig(region: 1)
        rig.clocks.hybrid = HybridClock(mode: .hybrid, region: RegionID(1), unskewedOrigin: 0)
        rig.clocks.now = Self.after
        try rig.run(Rig.put("a", 1, 2))
        _ = try rig.receive(try #require(try Self.source().batch(after: ReplicationCursor())))
        try rig.settle()
        let conflict = try #require(try rig.conflicts().first)
        #expect(conflict.winnerLead == nil && conflict.loserLead == nil)
    }
}
