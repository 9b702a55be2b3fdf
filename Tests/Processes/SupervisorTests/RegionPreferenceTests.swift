import LoadEngine
import Testing

@Suite("The region of a client with failover") struct RegionPreferenceTests {
    /// Returns the region after each result; `+` is a success and `-` a failure.
    private func regions(after results: String) -> String {
        var preference = RegionPreference(order: ["a", "b", "c"])
        return results.split(separator: " ").enumerated().map { time, result in
            preference.record(
                isSuccess: result.last == "+",
                in: String(result.prefix(1)),
                start: UInt64(time),
                now: UInt64(time)
            )
            return preference.current
        }.joined()
    }

    @Test func leavesAfterTwoFailuresInARow() {
        #expect(self.regions(after: "a- a+ a- a- b- b-") == "aaabbc")
    }

    @Test func returnsAfterTwoSuccessesInARow() {
        #expect(self.regions(after: "a- a- a+ a- a+ a+") == "abbbba")
    }

    @Test func usesItsHomeWhenAllRegionsFail() {
        #expect(self.regions(after: "a- a- b- b- c- c- c+ c+") == "abbccaac")
    }

    @Test func ignoresRequestsFromBeforeARecovery() {
        var preference = RegionPreference(order: ["a", "b"])
        for (isSuccess, start) in [
            (false, 1), (false, 2), (true, 10), (true, 11), (false, 3), (false, 4),
        ] {
            preference.record(
                isSuccess: isSuccess,
                in: "a",
                start: UInt64(start),
                now: isSuccess ? 11 : 9
            )
        }
        #expect(preference.current == "a")
    }
}
