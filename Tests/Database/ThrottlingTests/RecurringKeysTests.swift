import Primitives
import Testing
import Throttling

struct RecurringKeysTests {
    private func time(_ milliseconds: Int) -> Instant {
        Instant(nanoseconds: .milliseconds(UInt64(milliseconds)))
    }

    @Test func aKeyOfEveryCustomerIsSharedWithinTwoSeconds() {
        var keys = RecurringKeys()
        let results = (0..<40).map { keys.recordUse(of: 7, now: self.time(100 * $0)) }
        #expect(!results[0])
        #expect(results[20...].allSatisfy { $0 })
    }

    @Test func aKeyOfOneCustomerIsNotShared() {
        var keys = RecurringKeys()
        // Five calls with a pause between them, each of 30 requests.
        let times = (0..<5).flatMap { call in (0..<30).map { 1_000 * call + 2 * $0 } }
        let results = times.map { keys.recordUse(of: 7, now: self.time($0)) }
        #expect(!results.contains(true))
    }

    @Test func oldKeysAreForgotten() {
        var keys = RecurringKeys()
        for number in 0..<100_000 {
            _ = keys.recordUse(of: UInt64(number), now: self.time(10 * number))
        }
        #expect(keys.count <= 2_001)
    }

    @Test func aSampleKeepsItsKindInText() throws {
        let scale = try #require(CapacityScaleFactor(sampling: 120))
        #expect(scale.isSample && scale.millionths == 8_333)
        #expect(CapacityScaleFactor(scale.text) == scale)
        #expect(CapacityScaleFactor("x0.008333") != scale)
        #expect(CapacityScaleFactor(sampling: 1) == .real)
    }
}
