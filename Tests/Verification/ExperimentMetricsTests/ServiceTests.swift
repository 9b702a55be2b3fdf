import ExperimentMetrics
import History
import Testing

/// Programs that the generator does not draw; us-east-1 fails from 3 s to 9 s.
@Suite("Kinds of work") struct ServiceTests {
    private let outage: Range<UInt64> = 3_000..<9_000

    /// Returns a record with steady reads that always succeed.
    private func healthyReads() -> Record {
        var record = Record()
        record.fault(
            "endpoint us-east-1",
            from: self.outage.lowerBound,
            until: self.outage.upperBound
        )
        for time in stride(from: UInt64(0), to: 12_000, by: 50) {
            record.ask(key: "\(time)", at: time)
        }
        return record
    }

    @Test func writesThatTheGatewayDoesNotRecordCount() throws {
        var record = self.healthyReads()
        record.write("recorded", in: 0, at: 0, after: 50)
        for time in stride(from: UInt64(100), to: 12_000, by: 50) where !self.outage.contains(time)
        {
            record.apply("w\(time)", HistoryTimestamp(time, 0), in: 0, at: time)
        }
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.rto)) == .known(Record.ms(6_000)))
        #expect(measures.measureMetric(MetricSelector(.rpo, unit: .count)) == .known(58))
    }

    @Test func aSelectorSettlesWhetherAHeartbeatCounts() throws {
        var record = self.healthyReads()
        for time in stride(from: UInt64(0), to: 12_000, by: 500) {
            record.ask(
                "w\(time)",
                at: time,
                error: self.outage.contains(time) ? "Unavailable" : nil
            )
        }
        let measures = try record.measures()
        var otherTable = MetricSelector(.rto)
        otherTable.table = "other"
        let subjects = [
            MetricSelector(.rto), MetricSelector(.rto, kind: .putItem),
            MetricSelector(.rto, kind: .getItem), otherTable,
        ]
        let results = subjects.map {
            Expectation("", $0, .below, Record.ms(2_000)).evaluate(measures.measureMetric($0)).word
        }
        #expect(results == ["undecided", "broken", "held", "undecided"])
    }

    @Test func aReadThatBlocksItsProgramIsNoHealthCheck() throws {
        var record = Record()
        record.fault("endpoint us-east-1", from: 3_000, until: 9_000)
        record.ask("a", at: 2_990)
        for time in stride(from: UInt64(3_000), through: 9_000, by: 1_000) {
            record.ask(at: time, error: self.outage.contains(time) ? "Unavailable" : nil)
        }
        let limit = Expectation("", MetricSelector(.rto), .below, Record.ms(2_000))
        #expect(limit.evaluate(try record.measures().measureMetric(limit.subject)) == .failed)
    }

    @Test func aTestThatPausesToInjectAPartitionIsAvailable() throws {
        var record = Record()
        record.fault("partition us-east-1 eu-west-1", from: 3_000, until: 9_000)
        for time in stride(from: UInt64(0), to: 9_000, by: 50) where !(3_000..<5_000).contains(time)
        { record.ask(at: time) }
        #expect(try record.measures().measureMetric(MetricSelector(.unavailable)) == .known(0))
    }
}
