import ExperimentMetrics
import History
import Testing

/// Programs that meet an outage of us-east-1 from 3 s to 13 s; times are milliseconds.
@Suite("RTO from successes") struct DowntimeTests {
    private struct Program {
        var requests: [ClientAttempt] = []
        var observation = ExperimentRunMetadata()

        init(ending: ExperimentRunMetadata.EndReason = .complete) {
            (self.observation.ending, self.observation.until) = (ending, Record.ms(20_000))
        }

        mutating func send(
            _ kind: RequestKind = .putItem,
            _ times: Range<UInt64>,
            every interval: Int = 20,
            in region: RegionRank = 0,
            taking duration: UInt64 = 2,
            _ response: ClientAttempt.Outcome = .served
        ) {
            for time in stride(from: times.lowerBound, to: times.upperBound, by: interval) {
                let (start, end) = (Record.ms(time), Record.ms(time + duration))
                self.requests.append(
                    ClientAttempt(
                        start: start,
                        end: end,
                        region: region,
                        kind: kind,
                        outcome: response
                    )
                )
            }
        }

        /// Sends at random times, on average as often as ``send`` does.
        mutating func sendRandomly(_ times: Range<UInt64>, in region: RegionRank, seed: UInt64) {
            var state = seed &* 2 &+ UInt64(region)
            for time in times {
                state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                if (state >> 33) % 20 == 0 { self.send(.putItem, time..<time + 1, in: region) }
            }
        }

        /// One request that times out after a second.
        mutating func timeOut(_ kind: RequestKind = .putItem, at time: UInt64 = 3_000) {
            self.send(kind, time..<time + 1, taking: 1_000, .none)
        }

        func measures(isOpenLoop: Bool = false) -> RunMeasurements {
            let span = (Record.ms(3_000), Record.ms(13_000))
            return RunMeasurements(
                ExperimentRunLog(host: .gateway),
                Record().history.names,
                attempts: self.requests,
                isOpenLoop: isOpenLoop,
                outages: [Outage(name: "f1", text: "down us-east-1", from: span.0, until: span.1)],
                observation: self.observation
            )
        }

        var rto: MetricReading { self.measures().measureMetric(MetricSelector(.rto)) }

        func verdict(limit: UInt64) -> String {
            Expectation("", MetricSelector(.rto), .below, Record.ms(limit)).evaluate(self.rto).word
        }
    }

    /// A writer that is steady until the fault, and whose next request times out.
    private func interrupted(ending: ExperimentRunMetadata.EndReason = .complete) -> Program {
        var program = Program(ending: ending)
        program.send(.putItem, 0..<3_000)
        program.timeOut()
        return program
    }

    @Test("silence counts until the first success", arguments: [4_000, 12_000, 16_000] as [UInt64])
    func silence(back: UInt64) {
        var program = self.interrupted()
        program.send(.putItem, back..<20_000, in: 1)
        #expect(program.rto == .known(Record.ms(back + 2 - 3_000)))
        #expect(
            program.measures().measureMetric(MetricSelector(.errorWindow))
                == .known(Record.ms(1_100))
        )
    }

    @Test("a trickle of successes does not end an outage")
    func trickle() {
        var program = self.interrupted()
        program.send(.putItem, 4_000..<12_000, every: 250, in: 1)
        program.send(.putItem, 12_000..<20_000, in: 1)
        #expect(program.rto == .known(Record.ms(9_002)))
    }

    @Test("work that waits behind a backlog may be late", arguments: [nil, MeterBug.queueIgnored])
    func slowCatchUp(bug: MeterBug?) throws {
        var program = self.interrupted()
        program.send(.putItem, 6_000..<18_000, every: 16, in: 1)
        program.send(.putItem, 18_000..<20_000, in: 1)
        program.observation.bug = bug
        let reading = program.measures().measureMetric(MetricSelector(.availability))
        let served = try #require(reading.worstValue(in: .share))
        #expect((served < 500_000) == (bug == nil))
    }

    @Test("a replayed queue does not hide a second outage")
    func replay() {
        var program = self.interrupted()
        program.send(.putItem, 5_000..<5_500, every: 1, in: 1)
        program.send(.putItem, 11_499..<20_000, in: 1)
        #expect(program.rto == .known(Record.ms(6_000)))
    }

    @Test("a writer that never recovers fails every limit, but only in a finished run")
    func deadWriter() {
        var program = self.interrupted()
        program.send(.getItem, 0..<20_000, in: 1)
        #expect(program.rto == .never(Record.ms(17_000), "writes never recovered"))
        #expect(program.verdict(limit: 3_600_000) == "broken")
        program.observation.ending = .open
        #expect(program.verdict(limit: 3_600_000) == "undecided")
        #expect(program.verdict(limit: 10_000) == "broken")
    }

    @Test("a program that gives up at its first error does not pass")
    func givingUp() {
        var program = Program(ending: .programExited)
        program.send(.putItem, 0..<3_000)
        program.send(.putItem, 3_000..<3_001, .failed)
        program.observation.until = Record.ms(3_010)
        #expect(program.verdict(limit: 60_000) == "undecided")
    }

    @Test("a program may finish its work after the fault")
    func finishing() {
        var program = self.interrupted(ending: .programExited)
        program.send(.putItem, 4_000..<14_000, in: 1)
        #expect(program.rto == .known(Record.ms(1_002)))
    }

    @Test("a client that waits for slower responses is served")
    func slowerRegion() {
        var program = Program()
        program.send(.putItem, 0..<3_000, every: 10, taking: 10)
        program.timeOut()
        program.send(.putItem, 4_000..<20_000, every: 80, in: 1, taking: 80)
        #expect(program.rto == .known(Record.ms(1_080)))
    }

    @Test("trying the failed region first is no downtime")
    func fallback() {
        var program = Program()
        program.send(.putItem, 0..<3_000)
        program.send(.putItem, 3_000..<20_000, taking: 1, .failed)
        program.send(.putItem, 3_001..<20_000, in: 1)
        #expect(program.rto == .known(0))
    }

    @Test(
        "half of a random traffic counts when it is missing",
        arguments: 1...200 as ClosedRange<UInt64>
    )
    func activeActive(seed: UInt64) throws {
        var program = Program()
        program.sendRandomly(0..<20_000, in: 1, seed: seed)
        program.sendRandomly(0..<3_000, in: 0, seed: seed)
        program.timeOut()
        program.sendRandomly(13_000..<20_000, in: 0, seed: seed + 100)
        #expect(program.verdict(limit: 9_000) != "held", "\(program.rto)")
        #expect(program.verdict(limit: 13_000) == "held", "\(program.rto)")
    }

    @Test("random pauses are no outage", arguments: 1...200 as ClosedRange<UInt64>)
    func randomPauses(seed: UInt64) {
        var program = Program()
        program.sendRandomly(0..<20_000, in: 0, seed: seed)
        #expect(program.verdict(limit: 1_000) == "held", "\(program.rto)")
    }

    @Test("the failure of a small region does not pass")
    func smallRegion() {
        var program = Program()
        program.send(.putItem, 0..<20_000, every: 5, in: 1)
        program.send(.putItem, 0..<3_000, every: 40)
        program.send(.putItem, 3_000..<13_000, every: 40, .failed)
        program.send(.putItem, 13_000..<20_000, every: 40)
        #expect(program.verdict(limit: 5_000) == "broken")
        #expect(program.verdict(limit: 11_000) == "held")
        #expect(
            program.measures(isOpenLoop: true).measureMetric(MetricSelector(.rto)).value ?? 0
                > 9_900_000_000
        )
    }

    @Test("sparse traffic has bounds, and a limit between them is inconclusive")
    func sparse() {
        var program = Program()
        program.send(.putItem, 0..<1)
        program.timeOut(at: 4_000)
        program.send(.putItem, 9_000..<20_000, every: 4_000, in: 1)
        #expect([500, 3_000, 7_000].map(program.verdict) == ["broken", "undecided", "held"])
        #expect(program.rto.caveat?.contains("send at least 10 per second") == true)
    }

    @Test("a burst at the start is not the normal rate")
    func seeding() {
        var program = self.interrupted()
        program.send(.putItem, 0..<1_000, every: 1)
        program.send(.getItem, 0..<10, every: 1)
        program.send(.putItem, 4_000..<20_000, in: 1)
        #expect(program.rto == .known(Record.ms(1_002)))
        #expect(program.measures().recoveryNotes.first?.contains("only at its start") == true)
    }

    @Test("short bursts do not end an outage")
    func bursts() {
        var program = self.interrupted()
        for start in [7_000, 11_000] as [UInt64] {
            program.send(.putItem, start..<start + 30, every: 1, in: 1)
        }
        program.send(.putItem, 15_000..<20_000, in: 1)
        #expect(program.rto == .known(Record.ms(12_002)))
    }

    @Test("a long burst at the start is not the normal rate either", arguments: [20, 200])
    func longSeeding(interval: Int) {
        var program = Program()
        program.send(.putItem, 0..<(interval == 20 ? 2_000 : 200), every: 2)
        program.send(.putItem, 0..<3_000, every: interval)
        program.timeOut()
        program.send(.putItem, 4_000..<20_000, every: interval, in: 1)
        #expect(program.rto == .known(Record.ms(1_002)))
    }

    @Test("a failure in a healthy region does not hide an outage", arguments: [false, true])
    func blip(isOpenLoop: Bool) {
        var program = Program()
        program.send(.putItem, 0..<20_000, every: 15, in: 1)
        program.send(.putItem, 5_000..<5_001, in: 1, .failed)
        program.send(.putItem, 0..<3_000, every: 30)
        program.send(.putItem, 3_000..<13_000, every: 30, .failed)
        program.send(.putItem, 13_000..<20_000, every: 30)
        let rto = program.measures(isOpenLoop: isOpenLoop).measureMetric(MetricSelector(.rto))
        #expect(rto.caveat == nil && (9_900...10_100).contains((rto.value ?? 0) / 1_000_000))
    }

    @Test("the silence of a small region does not pass")
    func smallSilentRegion() {
        var program = Program()
        program.send(.putItem, 0..<20_000, every: 10, in: 1)
        program.send(.putItem, 0..<3_000, every: 40)
        program.timeOut()
        program.send(.putItem, 13_000..<20_000, every: 40)
        #expect([5_000, 11_000].map(program.verdict) == ["broken", "held"])
    }

    @Test("a trickle does not pass, although the fault left no time for a baseline")
    func trickleWithoutBaseline() {
        var program = Program()
        program.send(.putItem, 2_920..<3_000)
        program.timeOut()
        program.send(.putItem, 4_000..<13_000, every: 250, in: 1)
        program.send(.putItem, 13_000..<20_000)
        #expect([5_000, 11_000].map(program.verdict) == ["undecided", "held"])
    }

    @Test("a stall with failures counts, however long after the heal it starts")
    func lateStall() {
        var program = self.interrupted()
        program.observation.until = Record.ms(60_000)
        program.send(.putItem, 4_000..<40_000, in: 1)
        program.timeOut(at: 40_000)
        program.send(.putItem, 51_980..<60_000)
        #expect(program.rto == .known(Record.ms(12_000)))
    }

    @Test("a probe notices a stall that ends within its timeout")
    func probeStall() {
        var program = Program()
        program.send(.putItem, 0..<20_000)
        program.observation.probe = (0..<400 as Range<UInt64>).map { number in
            let start = Record.ms(number * 50)
            let end = (60..<240).contains(number) ? Record.ms(12_000) : start
            return ServiceProbeResult(HistoryInterval(start, end), .succeeded)
        }
        #expect(program.rto == .known(Record.ms(9_000)))
    }

    @Test("a probe of which a third keeps failing does not pass")
    func probeThird() {
        var program = Program()
        program.send(.putItem, 0..<20_000)
        program.observation.probe = (0..<400 as Range<UInt64>).map { number in
            let (start, fails) = (Record.ms(number * 50), number / 200 == 1 && number % 3 == 0)
            return ServiceProbeResult(HistoryInterval(start, start), fails ? .failed : .succeeded)
        }
        #expect(program.verdict(limit: 5_000) == "undecided")
    }

    @Test("requests that were certainly down settle a probe that is in doubt")
    func doubtfulProbe() {
        var program = self.interrupted()
        program.send(.putItem, 12_000..<20_000, in: 1)
        program.observation.probe = (0..<400 as Range<UInt64>).map { number in
            let start = Record.ms(number * 50)
            let fails = (60..<260).contains(number) && number % 3 == 0
            return ServiceProbeResult(HistoryInterval(start, start), fails ? .failed : .succeeded)
        }
        #expect(program.verdict(limit: 5_000) == "broken")
    }

    @Test("a run names the harm that it cannot rule out")
    func blindSpots() {
        var (late, partial) = (Program(), Program())
        late.send(.putItem, 2_900..<20_000)
        #expect(late.measures().recoveryNotes.map { $0.contains("normal rate was") } == [true])
        partial.send(.putItem, 0..<20_000)
        #expect(partial.measures().recoveryNotes == [])
        for index in stride(from: 150, to: 650, by: 5) { partial.requests[index].outcome = .none }
        #expect(partial.measures().recoveryNotes.map { $0.contains("availability") } == [true])
        partial.observation.limitedSubjects = [MetricSelector(.availability)]
        #expect(partial.measures().recoveryNotes == [])
    }

    @Test("invalid requests are no successes")
    func invalid() {
        var program = Program()
        program.send(.putItem, 0..<20_000, .invalid)
        #expect(program.rto.value == nil)
        program.send(.putItem, 0..<3_000)
        #expect(program.verdict(limit: 60_000) == "broken")
    }

    @Test(
        "only slow reads of one item are a health check",
        arguments: [(1, 1_000, true), (5, 1_000, false), (1, 100, false)] as [(UInt64, Int, Bool)]
    )
    func healthCheck(keys: UInt64, interval: Int, isIgnored: Bool) throws {
        var record = Record()
        record.fault("region-down us-east-1", from: 3_000, until: 13_000)
        for time in stride(from: UInt64(0), to: 20_000, by: 20) {
            record.ask("w\(time)", key: "w", in: time < 3_000 ? 0 : 1, at: time)
            guard time % UInt64(interval) == 0 else { continue }
            let error = (3_000..<13_000).contains(time) ? "InternalServerError" : nil
            record.ask(key: "k\(time / 1_000 % keys)", at: time, error: error)
        }
        let rto = try #require(try record.measures().measureMetric(MetricSelector(.rto)).value)
        #expect(isIgnored ? rto == 0 : rto >= Record.ms(10_000))
    }

    @Test("a probe decides, also if every second call succeeds", arguments: [false, true])
    func probe(isHalf: Bool) {
        var program = Program()
        program.send(.putItem, 0..<20_000)
        program.observation.probe = (0..<400 as Range<UInt64>).map { number in
            let start = Record.ms(number * 50)
            let fails = (60..<240).contains(number) && !(isHalf && number % 2 == 1)
            return ServiceProbeResult(
                HistoryInterval(start, start + Record.ms(7)),
                fails ? .failed : .succeeded
            )
        }
        let measures = program.measures()
        #expect(program.rto == .known(Record.ms(isHalf ? 8_950 : 9_007)))
        #expect(measures.measureMetric(MetricSelector(.latency)) == .known(Record.ms(7)))
        #expect(
            measures.measureMetric(MetricSelector(.latency, kind: .putItem)) == .known(Record.ms(2))
        )
        let availability: UInt64 = (241 - (isHalf ? 90 : 180)) * 1_000_000 / 241
        #expect(measures.measureMetric(MetricSelector(.availability)) == .known(availability))
    }
}
