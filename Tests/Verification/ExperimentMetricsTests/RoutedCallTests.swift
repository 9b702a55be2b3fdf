import ExperimentMetrics
import History
import Primitives
import Testing

/// Each run lasts 12 s, with a fault from 4 s to 8 s.
@Suite("Routed calls") struct RoutedCallTests {
    private static let fault: Range<UInt64> = 4_000..<8_000

    /// `calls` returns the paths and statuses of the calls at each multiple of 50 ms.
    private func measure(capacity: Int = 100_000, _ calls: (UInt64) -> [(String, Int)])
        -> RunMeasurements
    {
        var log = RoutedCallLog(capacity: capacity)
        for time in stride(from: UInt64(0), to: 15_000, by: 50) {
            for (path, status) in calls(time) {
                let span = HistoryInterval(Record.ms(time), Record.ms(time + 2))
                log.append(
                    RoutedCall(
                        span: span,
                        method: "POST",
                        path: path,
                        region: "us-east-1",
                        status: status,
                        outcome: .responded
                    )
                )
            }
        }
        return self.measure(log)
    }

    private func measure(_ log: RoutedCallLog) -> RunMeasurements {
        var observation = ExperimentRunMetadata()
        (observation.ending, observation.until) = (.complete, Record.ms(12_000))
        observation.routedCalls = log
        let outage = Outage(
            name: "f1",
            text: "kill api@us-east-1",
            from: Record.ms(4_000),
            until: Record.ms(8_000)
        )
        return RunMeasurements(
            ExperimentRunLog(host: .gateway),
            Record().history.names,
            outages: [outage],
            observation: observation
        )
    }

    private func verdict(_ run: RunMeasurements, of route: String? = nil) -> String {
        var subject = MetricSelector(.rto)
        (subject.route, subject.isRouterOnly) = (route, route != nil)
        return Expectation("", subject, .below, Record.ms(3_000)).evaluate(
            run.measureMetric(subject)
        ).word
    }

    @Test(arguments: [302, 401, 429, 503]) func theWorstRouteCounts(status: Int) {
        let run = self.measure {
            [("/v1/orders/\($0)", Self.fault.contains($0) ? status : 201), ("/v2/orders", 200)]
        }
        #expect(run.routeSummaries.map(\.route) == ["POST /v1/orders/*", "POST /v2/orders"])
        #expect(run.routeSummaries.map(\.failed) == [80, 0])
        #expect(self.verdict(run) == "broken")
        #expect(self.verdict(run, of: "POST /v1/orders") == "broken")
        #expect(self.verdict(run, of: "POST /*/orders") == "held")
        #expect(self.verdict(run, of: "GET /v2/orders") == "undecided")
    }

    /// With so few calls, the status alone could be one of the route's usual ones.
    @Test func aRareStatusCountsAsFailedDuringDowntime() {
        let run = self.measure { time in
            time.isMultiple(of: 200)
                ? [("/orders", (4_000..<5_800).contains(time) ? 400 : 200)] : []
        }
        #expect(run.routeSummaries.map(\.failed) == [9])
    }

    /// Only one journey reaches its second step during the fault, and fails there first.
    @Test func theEvidenceOfAJourneyHasTheFailuresOfAllSteps() throws {
        var log = RoutedCallLog()
        log.journeyRules = ["POST /orders", "GET /orders"].map(JourneyRule.init)
        for time in stride(from: UInt64(95), to: 12_000, by: 100) {
            for (step, method) in ["POST", "GET"].enumerated() {
                let start = time + 5 * UInt64(step)
                let isServed = !Self.fault.contains(start)
                var call = RoutedCall(
                    span: HistoryInterval(Record.ms(start), Record.ms(start + 2)),
                    method: method,
                    path: "/orders",
                    region: "us-east-1",
                    status: isServed ? 200 : 503,
                    outcome: .responded
                )
                call.journeyStep = .init(journey: Int(time), step: step)
                if let index = log.append(call) {
                    log.record(.init(isServed ? .expected : .error), of: index)
                }
                if !isServed { break }
            }
        }
        let evidence = try #require(self.measure(log).trafficEvidence(for: MetricSelector(.rto)))
        #expect(evidence.calls.map(\.failed).reduce(0, +) >= 40)
    }

    @Test func aFoldedOperationCannotPass() {
        let run = self.measure { time in
            (0..<20).map { ("/op\($0)", $0 == 7 && Self.fault.contains(time) ? 500 : 200) }
        }
        #expect(run.routeSummaries.map(\.route) == ["POST /*"])
        #expect(self.verdict(run) == "undecided")
        #expect(self.verdict(run, of: "POST /op7") == "broken")
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) func quickFailuresAreNoBacklog(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let run = self.measure { time in
            let status = (4_000..<6_000).contains(time) ? 500 : 200
            return Array(repeating: ("/", status), count: Int(random.next(below: 3)))
        }
        // A third of the measured 6 s failed.
        let reading = run.measureMetric(MetricSelector(.availability))
        #expect((550_000...700_000).contains(reading.worstValue(in: .share) ?? 0), "\(reading)")
    }

    @Test func routesAreBounded() {
        let run = self.measure { time in
            time < 200 ? (0..<100).map { ("/a\($0 / 10)/b\($0 % 10)", 200) } : []
        }
        #expect(run.routeSummaries.count == 51)
        #expect(run.routeSummaries.map(\.calls).reduce(0, +) == 400)
    }

    @Test func callsAfterTheObservationDoNotCount() {
        let run = self.measure { [("/", $0 > 12_000 ? 500 : 200)] }
        #expect(run.measureMetric(MetricSelector(.rto)) == .known(0))
        #expect(run.routeSummaries.map(\.failed) == [0])
    }

    @Test func missingEvidenceIsInconclusive() {
        #expect(self.verdict(self.measure { _ in [] }) == "undecided")
        #expect(self.verdict(self.measure { _ in [("/a", 200), ("/b", 401)] }) == "undecided")
        for capacity in [0, 10, 120] {
            let run = self.measure(capacity: capacity) { _ in [("/", 200)] }
            #expect(self.verdict(run) == "undecided")
            #expect(run.splitIntoPhases().allSatisfy { $0.failed == 0 })
        }
    }

    @Test func anOutsideRequestDoesNotExplainACutRegionsWrite() throws {
        var record = Record()
        record.write("first", in: 0, at: 0, after: 10)
        record.fault("region-down us-east-1 cut", from: 4_000, until: 8_000)
        record.ask("outside", at: 4_500, after: nil)
        let inside = HistoryTimestamp(5_000, 0)
        record.apply("inside", inside, in: 0, at: 5_000)
        let winner = record.ask("winner", in: 1, at: 6_000)
        record.apply("winner", winner, in: 1, at: 6_001)
        record.apply("inside", inside, in: 1, at: 8_100, .older)
        record.apply("winner", winner, in: 0, at: 8_101)
        let lost = try record.measures().measureMetric(MetricSelector(.lost))
        #expect(
            lost.caveat?.hasPrefix("us-east-1 applied writes while it was cut off") == true,
            "\(lost)"
        )
    }
}
