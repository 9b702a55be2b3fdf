import ExperimentMetrics
import History
import Primitives
import Testing

/// The estimators assert their invariants, so measuring any history tests them.
///
/// Generated applications are plausible and finish. These histories need be neither.
@Suite struct EstimatorInvariantTests {
    private static let regions = ["us-east-1", "eu-west-1"]

    private func makeCall(at start: UInt64, taking length: UInt64, status: Int, region: Int = 0)
        -> RoutedCall
    {
        RoutedCall(
            span: HistoryInterval(Record.ms(start), Record.ms(start + length)),
            method: "POST",
            path: "/orders",
            region: Self.regions[region],
            status: status,
            outcome: .responded
        )
    }

    private func measure(_ record: Record, _ observation: ExperimentRunMetadata) throws
        -> RunMeasurements
    {
        var (log, names) = (ExperimentRunLog(host: .gateway), record.history.names)
        let copies = Self.regions.map { names.internString("api@\($0)") }
        for var event in record.history.events {
            if case .invoke(var invocation) = event, observation.routedCalls != nil {
                invocation.caller = copies[Int(invocation.region)]
                event = .invoke(invocation)
            }
            try log.addEvent(event, names: names)
        }
        return RunMeasurements(log, names, observation: observation)
    }

    private func makeArbitraryRun(seed: UInt64) throws -> RunMeasurements {
        var random = SplitMix64(seed: seed)
        let draw = { (count: Int) in Int.random(in: 0..<count, using: &random) }
        let pick = { (values: [UInt64]) in values[draw(values.count)] }
        var (record, calls) = (Record(), RoutedCallLog(service: "api"))
        calls.journeyRules = ["POST /orders", "POST /orders"].map(JourneyRule.init)
        var (now, probe) = (pick([0, 1_000]), [ServiceProbeResult]())
        for _ in 0..<draw(6) {
            let (pause, length) = (pick([0, 1, 30, 100, 900]), pick([0, 2, 2, 400, 3_000]))
            let (failures, jitter, regions) = (pick([0, 0, 1, 2, 4]), draw(2), 1 + draw(2))
            for _ in 0..<draw(60) {
                now += pause + UInt64(draw(1 + jitter * Int(pause)))
                let (isFailure, region) = (draw(4) < failures, draw(regions))
                record.ask(
                    draw(4) == 0 ? nil : "w\(record.lastID)",
                    key: "k\(draw(20))",
                    in: RegionRank(region),
                    at: now,
                    after: isFailure && draw(4) == 0 ? nil : length,
                    error: isFailure
                        ? ["InternalServerError", "ValidationException"][draw(2)] : nil
                )
                let status = isFailure ? [200, 302, 404, 503][draw(4)] : 200
                var call = self.makeCall(at: now, taking: length, status: status, region: region)
                if isFailure { call.outcome = [.responded, .failed, .abandoned, .open][draw(4)] }
                if draw(3) == 0 { call.journeyStep = .init(journey: draw(40), step: draw(2)) }
                if let index = calls.append(call), call.journeyStep != nil {
                    calls.record(.init(.init(status: status, isExpected: !isFailure)), of: index)
                }
                probe.append(ServiceProbeResult(call.span, isFailure ? .failed : .succeeded))
            }
            guard draw(2) == 0 else { continue }
            let until = draw(4) == 0 ? nil : now + pick([0, 50, 4_000])
            record.fault("region-down us-east-1", from: now, until: until)
            now += pick([0, 0, 5_000])
        }
        var observation = ExperimentRunMetadata()
        observation.ending = [.open, .programExited, .complete][draw(3)]
        observation.until = [nil, Record.ms(now / 2), Record.ms(now + 4_000)][draw(3)]
        observation.probe = draw(3) == 0 ? probe : nil
        // A run with a router always records when it stopped watching.
        observation.routedCalls = observation.until != nil && draw(4) > 0 ? calls : nil
        return try self.measure(record, observation)
    }

    @Test func everyHistoryHasOrderedBounds() throws {
        var bounded = 0
        for seed: UInt64 in 1...400 {
            let run = try self.makeArbitraryRun(seed: seed)
            let readings =
                [.rto, .availability, .unavailable, .latency, .dropped].map {
                    run.measureMetric(MetricSelector($0))
                } + run.routeSummaries.flatMap { [$0.rto, $0.availability] }
            for case .between(let low, let high, _) in readings {
                #expect(low <= high, "seed \(seed)")
                bounded += 1
            }
        }
        #expect(bounded > 50)
    }

    @Test func theBoundsIncludeFailuresOfCallsThatUsuallyRedirect() throws {
        var (record, calls) = (Record(), RoutedCallLog(service: "api"))
        for number in 1...1_200 {
            let start = UInt64(10 * number)
            let form = (4_000..<10_000).contains(start) ? 503 : 303
            calls.append(self.makeCall(at: start, taking: 2, status: number % 10 == 0 ? 200 : form))
        }
        record.fault("region-down us-east-1", from: 4_000, until: 10_000)
        var observation = ExperimentRunMetadata()
        observation.routedCalls = calls
        let route = try #require(try self.measure(record, observation).routeSummaries.first)
        // Nine calls in ten fail for six of the eight seconds that count.
        #expect(try #require(route.availability.worstValue(in: .share)) < 340_000)
    }

    @Test func aJourneyStepCanHaveTheNameOfAnotherRoute() throws {
        var (record, calls) = (Record(), RoutedCallLog(service: "api"))
        calls.journeyRules = [JourneyRule(name: "POST /orders")]
        for number in 1...60 {
            let start = UInt64(100 * number)
            var call = self.makeCall(at: start, taking: 10, status: 200)
            call.journeyStep = number % 10 == 0 ? nil : .init(journey: number, step: 0)
            if let index = calls.append(call), call.journeyStep != nil {
                calls.record(.init(.expected), of: index)
            }
            if start < 3_000 { record.write("w\(number)", in: 0, at: start + 1, after: 5) }
        }
        record.fault("region-down eu-west-1", from: 2_950, until: 5_000)
        var observation = ExperimentRunMetadata()
        observation.routedCalls = calls
        #expect(try self.measure(record, observation).routeSummaries.map(\.calls) == [54, 6])
    }
}
