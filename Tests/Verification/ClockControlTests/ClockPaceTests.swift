import ClockControl
import Testing

@Suite("Clock pace") struct ClockPaceTests {
    static let millisecond: Int64 = 1_000_000

    /// Returns the virtual milliseconds after steps of 1 ms, with the processor time of each.
    static func advance(_ used: [Int64], keepsRealTime: Bool = false) -> Int64 {
        var pace = ClockPace(realTime: 0)
        return zip(1..., used).reduce(0) { total, step in
            total
                + pace.advance(
                    realTime: step.0 * self.millisecond,
                    processorTime: step.1 * self.millisecond,
                    keepsRealTime: keepsRealTime
                )
        } / self.millisecond
    }

    @Test func waitingForAProcessorTakesNoTime() {
        #expect(Self.advance(Array(repeating: 0, count: 500) + [3]) == 3)
    }

    @Test func processorTimeThatIsReportedLateCounts() {
        #expect(Self.advance([0, 0, 0, 4, 0, 0, 0, 4]) == 8)
    }

    @Test func manyProcessorsDoNotOvertakeRealTime() {
        #expect(Self.advance(Array(repeating: 16, count: 100)) == 100)
    }

    @Test func aStalledRunKeepsToRealTime() {
        #expect(Self.advance(Array(repeating: 0, count: 1_500)) == 500)
    }

    @Test func theKernelsTimersGetRealTime() {
        #expect(Self.advance([0, 0, 5, 0], keepsRealTime: true) == 4)
    }

    @Test func longWaitsShareAJump() {
        let target = { (waits: [(Int64, Int64)]) in
            ClockPace.jumpTarget(among: waits.map { ClockDeadline(time: $0, length: $1) })
        }
        #expect(target([]) == nil)
        #expect(target([(1_000, 640)]) == 1_000)
        #expect(target([(1_000, 640), (1_010, 640), (1_011, 640)]) == 1_010)
        #expect(target([(1_000, 640), (1_004, 64), (1_010, 640)]) == 1_004)
        #expect(target([(1_000, .max), (1_001 + ClockPace.slackMax, 0), (.max, .max)]) == 1_000)
    }
}
