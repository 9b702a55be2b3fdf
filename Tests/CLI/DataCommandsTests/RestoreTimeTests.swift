import CommandKit
import ControlAPI
import DataCommands
import Testing

@Suite("Moments") struct RestoreTimeTests {
    /// 2026-12-26 00:30:00 in a zone that is one hour ahead of UTC.
    private static let now: UInt64 = 1_798_241_400_000_000_000

    @Test(
        "times are read as they are printed",
        arguments: [
            ("00:10:07", "00:10:07.000"), ("0:10", "00:10:00.000"), ("00:10:07.25", "00:10:07.250"),
            ("23:58", "2026-12-25 23:58:00.000"), ("12:00", "12:00:00.000"),
            ("2026-12-24 18:00:01.002", "2026-12-24 18:00:01.002"),
            ("2026-12-24", "2026-12-24 00:00:00.000"),
            ("2026-12-24T17:00:00Z", "2026-12-24 18:00:00.000"),
            ("2026-12-24 12:00 -05:00", "2026-12-24 18:00:00.000"),
            ("2026-12-24T22:30:00+0530", "2026-12-24 18:00:00.000"), ("23:10 UTC", "00:10:00.000"),
            ("yesterday 9:00", "2026-12-25 09:00:00.000"), ("today", "00:00:00.000"),
            ("5m ago", "00:25:00.000"), ("1.5s ago", "00:29:58.500"), ("now", "00:30:00.000"),
            ("1h30m ago", "2026-12-25 23:00:00.000"), ("2 days ago", "2026-12-24 00:30:00.000"),
            ("1798241399.5", "00:29:59.500"),
        ]
    )
    func read(text: String, printed: String) throws {
        let moment = try #require(RestoreTimeFormat.parse(text, now: Self.now, offset: 3_600))
        #expect(LocalTimeFormat.localTime(moment, now: Self.now, offset: 3_600) == printed)
    }

    @Test(
        arguments: [
            "", "ago", "5m", "5 ago", "-5m ago", "nans ago", "99999999999999999999d ago", "24:00",
            "10:60", "10", "10:42:", "10:42:07:01", "2026-02-30", "1969-12-31", "9999-01-01",
            "1970-01-01T00:00+01:00", "10:42 pm", "10:42+", "10:42+99", "9999999999",
            "१०:४२",
        ]
    )
    func invalidRestoreTimesAreRejected(text: String) {
        #expect(RestoreTimeFormat.parse(text, now: Self.now, offset: 3_600) == nil)
    }

    /// Timestamps and leads are in milliseconds; `a` has won.
    private func moments(
        _ relation: String,
        a: (timestamp: Int, lead: Int?),
        b: (timestamp: Int, lead: Int?),
        wrongClock: (region: String, lead: Int)? = nil
    ) -> String {
        func side(_ region: String, _ write: (timestamp: Int, lead: Int?))
            -> NodeAPI.WriteConflictInfo.Write
        {
            .init {
                ($0.region, $0.time) = (region, "\(write.timestamp * 1_000_000)")
                $0.leadNs = write.lead.map { Int64($0) * 1_000_000 }
            }
        }
        var conflict = SupervisorAPI.WriteConflictInfo()
        (conflict.relation, conflict.winner, conflict.loser) = (
            relation, side("a", a), side("b", b)
        )
        if let (region, lead) = wrongClock {
            conflict.wrongClock = .init { ($0.region, $0.leadNs) = (region, lead * 1_000_000) }
        }
        let moments = PreConflictRestoreTimes(conflict)
        return (moments.regions + ["c"]).map { "\($0) \(moments.restoreTime(in: $0) / 1_000_000)" }
            .joined(separator: ", ")
    }

    @Test("a moment is before both writes of a conflict, whatever their clocks said")
    func conflicts() {
        // Its commit took a second, which only the clock's known error tells.
        let slow = self.moments("", a: (9000, 7000), b: (3000, 0), wrongClock: ("a", 8000))
        #expect(slow == "a 995, b 995, c 995")
        // The loser wrote at 5000, by a clock that was behind: what came since 2000 is good.
        let behind = self.moments("", a: (9000, 0), b: (2000, -3000), wrongClock: ("b", -5000))
        #expect(behind == "b 4900, a 4900, c 4900")
        #expect(
            self.moments("concurrent", a: (3000, -1), b: (2000, nil)) == "b 1995, a 2995, c 1995"
        )
        // The winner wrote first, at 1000, by a clock that was ahead.
        #expect(self.moments("concurrent", a: (9000, 8000), b: (2000, 0)) == "a 900, b 1995, c 900")
        // The loser had seen the winner, so its region held that before its own write.
        #expect(
            self.moments("skew-inversion", a: (9000, 8000), b: (2000, 0)) == "a 900, b 900, c 900"
        )
    }
}
