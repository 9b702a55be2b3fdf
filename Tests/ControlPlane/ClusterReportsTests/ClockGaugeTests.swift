import ClusterReports
import ControlAPI
import Primitives
import Testing

@Suite("Another host's clock")
struct ClockGaugeTests {
    @Test(
        "the true offset is within the error, however unequal the ways",
        arguments: UInt64(1)...20
    )
    func bounds(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        // Two seconds behind, and 100 ppm fast.
        func ahead(at now: UInt64) -> Int64 { Int64(now / 10_000) - 2_000_000_000 }
        var (gauge, now) = (ClockOffsetEstimator(), Nanoseconds.seconds(10))
        for _ in 0..<200 {
            let (there, back) = (random.next(below: 80_000_000), random.next(below: 5_000_000))
            let reading = UInt64(Int64(now + there) + ahead(at: now + there))
            now += there + back
            gauge.addReading(reading, own: now, roundTrip: there + back, now: now)
            now += .milliseconds(250)
            let offset = try #require(gauge.offset(now: now))
            #expect((offset.nanoseconds - ahead(at: now)).magnitude <= offset.error, "seed \(seed)")
        }
        #expect(try #require(gauge.offset(now: now)).error < .milliseconds(15), "seed \(seed)")
    }

    @Test("a clock step is accepted at once, even from a less precise reading")
    func step() {
        var gauge = ClockOffsetEstimator()
        #expect(gauge.offset(now: 0) == nil)
        gauge.addReading(1_000, own: 1_010, roundTrip: 20, now: 0)
        gauge.addReading(1_000, own: 1_100, roundTrip: 400, now: 0)
        #expect(gauge.offset(now: 0) == ClockOffset(0, error: 10))
        gauge.addReading(9_000, own: 1_200, roundTrip: 400, now: 0)
        #expect(gauge.offset(now: 0) == ClockOffset(8_000, error: 200))
    }

    @Test("errors add up, and a region is as uncertain as its hosts are apart")
    func arithmetic() {
        let (one, other) = (ClockOffset(100, error: 10), ClockOffset(-20, error: 30))
        #expect(one - other == ClockOffset(120, error: 40))
        #expect(ClockOffset(spanning: [one, other]) == ClockOffset(30, error: 80))
        #expect(one.isCertain && !other.isCertain)
        #expect(ClockOffset(3_000_140_000, error: 60_000).text == "+3000.1 ms ± 0.2 ms")
    }
}
