import Checkers
import ExperimentMetrics
import History
import Testing

@Suite("Measures") struct MeasuresTests {
    private func seconds(_ value: Double) -> UInt64 { UInt64(value * 1e9) }

    @Test("one request that hangs is as long an outage as it lasts")
    func hanging() throws {
        var record = Record()
        for start in stride(from: 0, to: 1_000, by: 100) { record.ask(at: UInt64(start)) }
        record.fault("region-down us-east-1 silent", from: 1_000, until: 9_000)
        record.ask(at: 1_100, after: 8_000)
        for start in stride(from: 9_200, to: 10_000, by: 100) { record.ask(at: UInt64(start)) }
        let measures = try record.measures()
        let down = try #require(measures.measureMetric(MetricSelector(.unavailable)).value)
        #expect((self.seconds(7.9)...self.seconds(8.2)).contains(down))
        #expect(measures.measureMetric(MetricSelector(.detection)) == .known(self.seconds(1.1)))
        // Only the region that was asked can be judged.
        let other = measures.measureMetric(MetricSelector(.unavailable, region: "eu-west-1"))
        #expect(other.value == nil)
    }

    @Test("a program that fails over is served, though it looks again at the region that it left")
    func failover() throws {
        var record = Record()
        record.ask(at: 0)
        record.fault("region-down us-east-1 errors", from: 1_000, until: 9_000)
        for start in [1_000, 6_000] as [UInt64] {
            record.ask(at: start, error: "InternalServerError")
        }
        let overall = MetricSelector(.unavailable, isOverall: true)
        #expect(try record.measures().measureMetric(overall).value == self.seconds(5.002))
        #expect(try record.measures().measureMetric(overall) != .known(self.seconds(5.002)))
        for start in stride(from: 1_010, to: 8_000, by: 100) {
            record.ask(in: 1, at: UInt64(start))
        }
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.unavailable)).value == self.seconds(5.1))
        #expect(measures.measureMetric(overall) == .known(self.seconds(0.2)))
        let limit = Expectation("", overall, .below, self.seconds(0.15))
        #expect(measures.firstViolationTime(of: limit) == self.seconds(6.05))
        // Who hangs is not served by what others get.
        record.ask(at: 2_000, after: nil)
        #expect(try record.measures().measureMetric(overall).value ?? 0 > self.seconds(5.9))
    }

    @Test("a fault without traffic does not hide the downtime of another fault") func harm() throws
    {
        var record = Record()
        record.fault("region-down us-east-1 errors", from: 0, until: 500)
        record.ask(at: 100, error: "InternalServerError")
        record.ask(at: 600)
        record.fault("kill us-east-1-a", from: 1_000, until: 2_000)
        #expect(
            try record.measures().measureMetric(MetricSelector(.unavailable))
                == .atLeast(self.seconds(0.1), "no request was made during kill us-east-1-a")
        )
    }

    @Test("failures far apart with nothing good between them are one outage")
    func backOff() throws {
        var record = Record()
        record.ask(at: 0)
        record.fault("region-down us-east-1 errors", from: 900, until: 9_000)
        for start in [1_000, 2_000, 4_000, 8_000] as [UInt64] {
            record.ask(at: start, error: "InternalServerError")
        }
        record.ask(at: 9_100)
        let down = try #require(
            try record.measures().measureMetric(MetricSelector(.errorWindow)).value
        )
        #expect((self.seconds(7)...self.seconds(7.2)).contains(down))
    }

    @Test("a condition that does not hold is an answer, not an outage")
    func rejections() throws {
        var record = Record()
        record.fault("kill us-east-1-a", from: 0, until: 500)
        record.ask("a", at: 10, error: "ConditionalCheckFailedException")
        record.ask("b", at: 20, error: "ServiceUnavailableException")
        let measures = try record.measures()
        #expect(
            measures.measureMetric(MetricSelector(.availability, region: "us-east-1"))
                == .known(500_000)
        )
    }

    @Test(
        "client errors do not reduce availability",
        arguments: ["ConditionalCheckFailed", "Repeated", "rows without their keys"]
    )
    func ownAffairs(error: String) throws {
        var record = Record()
        record.ask(at: 10, error: error)
        #expect(
            try record.measures().measureMetric(MetricSelector(.availability, region: "us-east-1"))
                == .known(1_000_000)
        )
    }

    @Test("a table that is not there is an outage where another region has it, and only there")
    func absence() throws {
        let absent = "ResourceNotFoundException"
        var record = Record()
        record.ask(at: 0, error: absent)
        #expect(
            try record.measures().inconclusiveReason?.contains("a table that does not exist")
                == true
        )
        record.ask(at: 10)
        record.ask(in: 1, at: 20, error: absent)
        // It was deleted.
        record.ask(at: 30, error: absent)
        record.ask(in: 1, at: 40, error: absent)
        let responses = try record.measures().attempts.map(\.outcome)
        #expect(responses == [.absent, .served, .failed, .absent, .absent])
    }

    @Test("a timed-out request gives only a lower bound on latency")
    func impatience() throws {
        var record = Record()
        record.ask(at: 0, after: 1_000, error: "Timeout")
        let latency = try record.measures().measureMetric(MetricSelector(.latency))
        #expect(latency == .atLeast(Record.ms(1_000), "requests got no response"))
    }

    @Test("successes before a fault count in the error rate that determines detection time")
    func alarm() throws {
        var record = Record()
        for start in 0..<1_100 as Range<UInt64> {
            record.ask(at: start, after: 0, error: start < 1_000 ? nil : "InternalServerError")
        }
        record.fault("endpoint us-east-1 errors", from: 1_000, until: 1_100)
        #expect(
            try record.measures().measureMetric(MetricSelector(.detection)) == .known(Record.ms(10))
        )
    }

    @Test("lag and convergence time are unknown without samples")
    func noZeros() throws {
        var record = Record()
        record.write("a", in: 1, at: 0, after: 50)
        record.write("b", in: 0, at: 1_000, after: 50)
        let measures = try record.measures(since: 500)
        #expect(measures.measureMetric(MetricSelector(.lag, region: "eu-west-1")).value == nil)
        #expect(measures.measureMetric(MetricSelector(.converged)).value == nil)
    }

    @Test("a write delayed by a fault counts even if it precedes the measured period")
    func earlierFault() throws {
        var record = Record()
        record.write("a", in: 0, at: 50, after: 8_948)
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 100, until: 8_000)
        record.ask(at: 6_000)
        record.write("b", in: 0, at: 9_500, after: 50)
        let measures = try record.measures(since: 5_000)
        #expect(measures.measureMetric(MetricSelector(.late, unit: .count)) == .known(1))
        #expect(measures.measureMetric(MetricSelector(.converged)) == .known(Record.ms(1_000)))
        #expect(measures.measureMetric(MetricSelector(.lag)) == .known(Record.ms(8_948)))
    }

    @Test("an earlier write that is still delayed prevents an exact RPO of zero")
    func stranded() throws {
        var record = Record()
        record.write("a", in: 0, at: 50, after: nil)
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 100, until: nil)
        record.write("b", in: 1, at: 6_000, after: nil)
        let late = try record.measures(since: 5_000).measureMetric(
            MetricSelector(.late, unit: .count)
        )
        #expect(late.value == 0 && late != .known(0))
    }

    @Test("a table of the same name that another region makes for itself waits for nothing")
    func namesakeTables() throws {
        var record = Record()
        let table = record.history.names.internTable("t")
        for region in [0, 1] as [RegionRank] {
            record.history.append(
                .table(TableCreationEvent(table, in: region, time: UInt64(region)))
            )
        }
        record.write("a", in: 0, at: 10, after: nil)
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.lost)) == .known(0))
        #expect(measures.measureMetric(MetricSelector(.lag)).value == nil)
    }

    @Test("a version that lost, and that no recorded request made, may be a lost write")
    func strays() throws {
        var record = Record()
        record.apply("a", HistoryTimestamp(10, 0), in: 0, at: 11)
        let winner = record.ask("z", in: 1, at: 20)
        record.apply("z", winner, in: 1, at: 21)
        record.apply("z", winner, in: 0, at: 60)
        let lost = try record.measures().measureMetric(MetricSelector(.lost))
        #expect(lost.value == 0 && lost != .known(0))
    }

    @Test("RPO counts only writes that the failed region had not replicated")
    func late() throws {
        var record = Record()
        record.write("a", in: 0, at: 0, after: 50)
        record.write("b", in: 0, at: 900, after: 9_000)
        record.write("c", in: 0, at: 980, after: 9_000)
        record.fault("region-down us-east-1 dead", from: 1_000, until: 9_000)
        record.ask(at: 1_500, error: "ServiceUnavailableException")
        record.write("d", in: 1, at: 2_000, after: 7_500)
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.late, unit: .count)) == .known(2))
        #expect(measures.measureMetric(MetricSelector(.late)) == .known(Record.ms(98)))
        #expect(measures.measureMetric(MetricSelector(.converged)) == .known(Record.ms(982)))
        #expect(measures.measureMetric(MetricSelector(.lost)) == .known(0))
        #expect(measures.lostAndLateWrites().map(\.write) == ["b", "c"])
    }

    @Test("a write that is unreplicated at the end makes lag a lower bound")
    func censored() throws {
        var record = Record()
        record.write("a", in: 0, at: 0, after: 50)
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 100, until: 200)
        record.write("b", in: 0, at: 150, after: nil)
        record.ask(at: 5_150)
        let measures = try record.measures()
        let lag = measures.measureMetric(MetricSelector(.lag))
        #expect(
            lag
                == .atLeast(
                    Record.ms(5_000),
                    "writes were still unreplicated when the recording ended"
                )
        )
        let expected = Expectation("", MetricSelector(.lag), .below, self.seconds(10))
        guard case .inconclusive = expected.evaluate(lag) else {
            Issue.record("a lag that is not over holds nothing")
            return
        }
        #expect(
            Expectation("", MetricSelector(.lag), .below, self.seconds(1)).evaluate(lag) == .failed
        )
    }

    @Test("ten increments that lose to one write are ten lost writes")
    func beneathALoser() throws {
        var record = Record()
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 0, until: 500)
        var timestamps: [HistoryTimestamp] = []
        for number in 0..<10 {
            let start = UInt64(number * 10)
            timestamps.append(record.ask("a\(number)", at: start, isUpdate: true))
            record.apply("a\(number)", timestamps[number], in: 0, at: start + 1)
        }
        let winner = record.ask("z", in: 1, at: 200)
        record.apply("z", winner, in: 1, at: 201)
        // Only the latest of the ten is sent on.
        record.apply("a9", timestamps[9], in: 1, at: 600, .older)
        record.apply("z", winner, in: 0, at: 610)
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.lost)) == .known(10))
        #expect(measures.measureMetric(MetricSelector(.conflicts)) == .known(1))
        let isAllByTheWinner = measures.lostAndLateWrites().allSatisfy {
            $0.outcome == .overwritten(by: "z", of: "eu-west-1")
        }
        #expect(isAllByTheWinner)
        let limit = Expectation("lost < 4", MetricSelector(.lost), .below, 4)
        #expect(measures.firstViolationTime(of: limit) != nil)
    }

    @Test("a fault without requests makes the run inconclusive")
    func silence() throws {
        var record = Record()
        record.ask("a", at: 0)
        record.fault("kill us-east-1-a", from: 1_000, until: 2_000)
        record.ask("b", at: 5_000)
        let measures = try record.measures()
        #expect(measures.inconclusiveReason == "no request was made during kill us-east-1-a")
        for metric in ExperimentMetric.allCases {
            #expect(measures.measureMetric(MetricSelector(metric)).value == nil)
        }
    }

    @Test(
        "a strong read is stale only after a newer write is acknowledged"
    )
    func oldReads() throws {
        var record = Record()
        record.ask("a", at: 0)
        record.ask("b", at: 10, after: 20)
        record.ask("c", at: 12, error: "ReplicatedWriteConflictException")
        #expect(try record.measures().measureMetric(MetricSelector(.anomalies)).value == nil)
        record.read("a", in: 1, at: 20)
        record.read("b", in: 1, at: 40)
        #expect(try record.measures().measureMetric(MetricSelector(.anomalies)) == .known(0))
        #expect(try record.measures().measureMetric(MetricSelector(.staleStrongReads)) == .known(0))
        record.read("a", in: 1, at: 50)
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.anomalies)) == .known(1))
        #expect(measures.measureMetric(MetricSelector(.rejectedWrites)) == .known(1))
        #expect(measures.staleStrongReads().map(\.gap) == [Record.ms(20)])
    }

    @Test("a change that functions of two regions took was delivered twice") func deliveries()
        throws
    {
        var record = Record()
        record.ask("a", at: 0)
        let subject = MetricSelector(.deliveredTwice)
        #expect(try record.measures().measureMetric(subject).value == nil)
        for (time, region) in [(1, 0), (2, 1), (3, 0)] as [(UInt64, RegionRank)] {
            record.deliver(HistoryTimestamp(time == 3 ? 9 : 5, 0), in: region, at: time)
        }
        #expect(try record.measures().measureMetric(subject) == .known(1))
        let later = try record.measures(undelivered: "not over")
        #expect(later.measureMetric(subject) == .atLeast(1, "not over"))
    }

    @Test("a newer local write does not end the lag of a remote write")
    func arrivalsAreOfTheirRegion() throws {
        var record = Record()
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 0, until: 6_000)
        let early = record.ask("a", at: 10)
        record.apply("a", early, in: 0, at: 11)
        let late = record.ask("b", in: 1, at: 100)
        record.apply("b", late, in: 1, at: 101)
        record.apply("a", early, in: 1, at: 6_040, .older)
        record.apply("b", late, in: 0, at: 6_050)
        let lag = try record.measures().measureMetric(MetricSelector(.lag, percentile: 1_000))
        #expect(lag == .known(Record.ms(6_028)))
    }

    @Test("writes with a reused name and no timestamp are matched by time")
    func namesakes() throws {
        var record = Record()
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 0, until: 500)
        for (index, start) in ([10, 20, 30] as [UInt64]).enumerated() {
            let timestamp = record.ask("same", at: start, isTimestamped: index != 1, isUpdate: true)
            record.apply("same", timestamp, in: 0, at: start + 1)
        }
        let winner = record.ask("z", in: 1, at: 200)
        record.apply("z", winner, in: 1, at: 201)
        record.apply("same", HistoryTimestamp(30, 0), in: 1, at: 600, .older)
        record.apply("z", winner, in: 0, at: 610)
        #expect(try record.measures().measureMetric(MetricSelector(.lost)) == .known(3))
    }

    @Test("only the last of several overwritten puts counts as lost")
    func puts() throws {
        var record = Record()
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 0, until: 500)
        for start in [10, 20, 30] as [UInt64] {
            record.apply("p\(start)", record.ask("p\(start)", at: start), in: 0, at: start + 1)
        }
        let winner = record.ask("z", in: 1, at: 200)
        record.apply("z", winner, in: 1, at: 201)
        record.apply("p30", HistoryTimestamp(30, 0), in: 1, at: 600, .older)
        record.apply("z", winner, in: 0, at: 610)
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.lost)) == .known(1))
        #expect(measures.lostAndLateWrites().map(\.write) == ["p30"])
    }

    @Test("a put supersedes earlier updates, so only the put counts as lost")
    func putAfterUpdates() throws {
        var record = Record()
        record.fault("partition us-east-1 ⇄ eu-west-1", from: 0, until: 500)
        for start in [10, 20, 30, 40] as [UInt64] {
            let timestamp = record.ask("u\(start)", at: start, isUpdate: start < 40)
            record.apply("u\(start)", timestamp, in: 0, at: start + 1)
        }
        let winner = record.ask("z", in: 1, at: 200)
        record.apply("z", winner, in: 1, at: 201)
        record.apply("u40", HistoryTimestamp(40, 0), in: 1, at: 600, .older)
        record.apply("z", winner, in: 0, at: 610)
        #expect(try record.measures().lostAndLateWrites().map(\.write) == ["u40"])
    }

    @Test("a run is inconclusive if clients left the region before the fault")
    func warmUp() throws {
        var record = Record()
        record.ask(at: 0)
        record.fault("region-down us-east-1 silent", from: 1_000, until: 5_000)
        for start in [500, 1_500, 2_500, 6_000] as [UInt64] { record.ask(in: 1, at: start) }
        #expect(try record.measures().inconclusiveReason?.contains("no request went to") == true)
    }

    @Test("hits of a request fault do not count as separate outages") func hits() throws {
        var record = Record()
        record.ask(at: 0)
        record.fault("request throttle on music", from: 1_000, until: 5_000)
        let hit = record.history.names.internString(
            "f1 throttle us-east-1 PutItem music: not executed"
        )
        record.history.append(.fault(HistoryAnnotation(hit, time: Record.ms(2_000), isHit: true)))
        let measures = try record.measures()
        #expect(measures.outages.map(\.name) == ["f1"])
        #expect(measures.healedAt == Record.ms(5_000))
    }

    @Test("healthy time between two outages does not raise availability")
    func twoOutages() throws {
        var record = Record()
        for start in stride(from: 0, to: 10_000, by: 100) as StrideTo<Int> {
            let isOut = (1_000..<2_000).contains(start) || (8_000..<9_000).contains(start)
            record.ask(at: UInt64(start), error: isOut ? "InternalServerError" : nil)
        }
        record.fault("kill us-east-1-a", from: 990, until: 1_950)
        record.fault("kill us-east-1-b", from: 7_990, until: 8_950)
        let reading = try record.measures().measureMetric(MetricSelector(.availability))
        #expect((550_000...650_000).contains(try #require(reading.worstValue(in: .share))))
    }

    @Test("downtime is a lower bound if the client stops during the outage")
    func leaving() throws {
        var record = Record()
        record.ask(at: 0)
        record.fault("region-down us-east-1 cut", from: 900, until: 12_000)
        for start in [1_000, 2_000, 3_000] as [UInt64] { record.ask(at: start, error: "x") }
        record.write("late", in: 1, at: 500, after: 12_000)
        let down = try record.measures().measureMetric(MetricSelector(.unavailable))
        guard case .atLeast = down else {
            Issue.record("\(down): nobody was served afterwards")
            return
        }
    }

    @Test("a response that never reaches the client does not end downtime")
    func unheard() throws {
        var record = Record()
        record.ask(at: 0)
        record.fault("endpoint us-east-1 silent", from: 900, until: 9_000)
        record.ask("a", at: 899, after: nil)
        let id = record.lastID
        record.history.append(.responseDropped(AbandonedOperation(id: id, time: Record.ms(901))))
        record.history.append(.ok(SuccessfulOperation(id: id, time: Record.ms(902))))
        record.history.append(.abandoned(AbandonedOperation(id: id, time: Record.ms(8_900))))
        record.ask(at: 9_100)
        let down = try #require(
            try record.measures().measureMetric(MetricSelector(.unavailable)).value
        )
        #expect((self.seconds(7.9)...self.seconds(8.3)).contains(down))
    }
}

@Suite("Figures of caches") struct CacheMetricTests {
    /// `a` is written at 0 and `b` at 1,000; each reaches the other region 100 ms later.
    private func written() -> Record {
        var record = Record()
        for (name, time) in [("a", 0), ("b", 1_000)] as [(String, UInt64)] {
            let timestamp = record.ask(name, at: time)
            record.visit(.write, name, in: 0, at: time)
            record.apply(name, timestamp, in: 0, at: time + 1)
            record.apply(name, timestamp, in: 1, at: time + 100)
        }
        return record
    }

    @Test("a hit is stale once a newer write is acknowledged and in its region's table")
    func stale() throws {
        var record = self.written()
        #expect(try record.measures().measureMetric(MetricSelector(.staleReads)).value == nil)
        record.visit(.hit, "a", in: 0, at: 1_002)
        record.visit(.hit, "a", in: 1, at: 1_090)
        record.visit(.miss, "a", in: 1, at: 1_110)
        record.visit(.hit, "b", in: 1, at: 5_000)
        #expect(try record.measures().measureMetric(MetricSelector(.staleReads)) == .known(0))
        #expect(try record.measures().measureMetric(MetricSelector(.hits)) == .known(750_000))
        record.visit(.hit, "a", in: 1, at: 1_500)
        #expect(
            try record.measures().measureMetric(MetricSelector(.staleness))
                == .known(Record.ms(400))
        )
        record.visit(.hit, nil, in: 1, at: 1_500)
        #expect(
            try record.measures().measureMetric(MetricSelector(.staleness))
                == .known(Record.ms(1_400))
        )
        #expect(try record.measures().measureMetric(MetricSelector(.staleReads)) == .known(2))
        let home = MetricSelector(.staleReads, region: "us-east-1")
        #expect(try record.measures().measureMetric(home) == .known(0))
        record.visit(.hit, "nobody's", in: 1, at: 1_600)
        #expect(try record.measures().measureMetric(MetricSelector(.staleReads)) != .known(2))
    }

    @Test("cache staleness after a failover lasts until the item is refetched or written")
    func failover() throws {
        let subject = MetricSelector(.staleAfterFailover)
        var record = self.written()
        record.visit(.hit, "a", in: 1, at: 3_500)
        #expect(try record.measures().measureMetric(subject).value == nil)
        record.caches.failovers = [(Record.ms(2_000), 1)]
        let open = MetricReading.atLeast(
            Record.ms(1_500),
            "1 stale items were still being served at the end"
        )
        #expect(try record.measures().measureMetric(subject) == open)
        record.visit(.miss, "b", in: 1, at: 4_000)
        #expect(try record.measures().measureMetric(subject) == .known(Record.ms(1_500)))
        // What arrived after the failover is not its doing.
        record.caches.failovers = [(Record.ms(1_050), 1)]
        #expect(try record.measures().measureMetric(subject) == .known(0))
    }
}
