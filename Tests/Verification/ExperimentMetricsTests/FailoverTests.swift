import ExperimentMetrics
import History
import Testing

/// A region is silent from 1 s to 20 s, and a client asks every 100 ms; times are milliseconds.
@Suite("The parts of a failover") struct FailoverTests {
    private static let ms: UInt64 = 1_000_000

    /// The whole and its four parts, where requests that begin in `failing` wait for a second.
    private func readings(
        _ routes: [(RouteChange.Kind, UInt64)]?,
        failing: Range<UInt64>
    ) -> [MetricReading] {
        let attempts = stride(from: UInt64(0), to: 25_000, by: 100).map { start in
            ClientAttempt(
                start: start * Self.ms,
                end: (start + (failing.contains(start) ? 1_000 : 2)) * Self.ms,
                region: 0,
                kind: .getItem,
                outcome: failing.contains(start) ? .none : .served
            )
        }
        let history = History(header: HistoryHeader(host: .gateway, regions: ["a", "b"]))
        let measures = RunMeasurements(
            ExperimentRunLog(host: .gateway),
            history.names,
            attempts: attempts,
            outages: [
                Outage(name: "f1", text: "a", from: 1_000 * Self.ms, until: 20_000 * Self.ms)
            ],
            routes: routes?.map { RouteChange($0, at: $1 * Self.ms) }
        )
        let isLogged = routes?.contains { $0.0 == .dnsChanged }
        #expect(measures.hasDNSChanged == isLogged)
        return ([.failover] + ExperimentMetric.failoverParts).map {
            measures.measureMetric(MetricSelector($0))
        }
    }

    private func known(_ values: UInt64...) -> [MetricReading] {
        values.map { .known($0 * Self.ms) }
    }

    @Test("failover phases sum to the total and ignore events before the fault") func byChecks() {
        let readings = self.readings(
            [(.redirected, 500), (.detected, 4_000), (.dnsChanged, 4_000), (.redirected, 5_500)],
            failing: 1_000..<5_500
        )
        #expect(readings == self.known(5_500, 3_000, 0, 1_500, 1_000))
    }

    @Test("detection time ignores a health change that causes no DNS change") func standby() {
        let readings = self.readings(
            [(.detected, 2_000), (.detected, 4_000), (.dnsChanged, 4_000), (.redirected, 5_500)],
            failing: 1_000..<5_500
        )
        #expect(readings == self.known(5_500, 3_000, 0, 1_500, 1_000))
    }

    @Test("a switch before the checks have noticed counts from the clients' alarm") func byHand() {
        let readings = self.readings(
            [(.switched, 6_000), (.dnsChanged, 6_000), (.redirected, 6_500), (.detected, 9_000)],
            failing: 1_000..<6_500
        )
        #expect(readings == self.known(6_500, 1_000, 4_000, 500, 1_000))
    }

    @Test("failover phases that were not observed are unknown") func unseen() {
        let isKnown = { (routes: [(RouteChange.Kind, UInt64)]?, failing: Range<UInt64>) in
            self.readings(routes, failing: failing).map { $0.value != nil }
        }
        #expect(!isKnown(nil, 1_000..<20_000).contains(true))
        #expect(!isKnown([], 1_000..<20_000).contains(true))
        #expect(
            isKnown([(.detected, 4_000)], 1_000..<20_000) == [false, true, false, false, false]
        )
        let early: [(RouteChange.Kind, UInt64)] = [
            (.switched, 1_200), (.dnsChanged, 1_200), (.redirected, 1_500),
        ]
        #expect(isKnown(early, 1_000..<1_500) == [true, false, false, true, true])
        #expect(isKnown(early, 0..<0) == [false, false, false, true, false])
        #expect(isKnown([(.logTruncated, 900)] + early, 1_000..<1_500)[0])
        #expect(!isKnown([(.logTruncated, 1_100)] + early, 1_000..<1_500).contains(true))
    }

    @Test("recovery through a heal does not count as a failover") func healed() {
        let begun: [(RouteChange.Kind, UInt64)] = [(.detected, 4_000), (.dnsChanged, 4_000)]
        let late = self.readings(begun + [(.redirected, 21_000)], failing: 1_000..<20_000)
        #expect(late[0] == .unknown("the fault ended before clients failed over"))
        let vain = self.readings(begun + [(.redirected, 5_000)], failing: 1_000..<20_000)
        #expect(
            vain[0] == .atLeast(19_000 * Self.ms, "requests kept failing until the fault ended")
        )
    }
}
