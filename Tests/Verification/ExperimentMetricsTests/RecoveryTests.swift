import ExperimentMetrics
import History
import Testing

@Suite("RPO and RTO") struct RecoveryTests {
    private let rto = MetricSelector(.rto)

    /// Ten requests a second to us-east-1 for 10 s, which fail in the given ranges.
    private func traffic(failing ranges: Range<UInt64>...) -> Record {
        var record = Record()
        for start in stride(from: UInt64(0), to: 10_000, by: 100) {
            let fails = ranges.contains { $0.contains(start) }
            record.ask(at: start, error: fails ? "InternalServerError" : nil)
        }
        return record
    }

    @Test("rto is the longest interruption, while unavailable is their sum")
    func longestInterruption() throws {
        var record = self.traffic(failing: 1_000..<2_000, 5_000..<8_000)
        record.fault("region-down us-east-1 errors", from: 1_000, until: 8_000)
        let measures = try record.measures()
        #expect(measures.measureMetric(self.rto) == .known(Record.ms(3_100)))
        #expect(measures.measureMetric(MetricSelector(.errorWindow)) == .known(Record.ms(3_000)))
        #expect(measures.measureMetric(MetricSelector(.unavailable)) == .known(Record.ms(4_000)))
        let limit = Expectation("rto < 2s", self.rto, .below, Record.ms(2_000))
        #expect(measures.firstViolationTime(of: limit) == Record.ms(6_902))
    }

    @Test("rto needs a fault, and ignores interruptions before it")
    func beforeFault() throws {
        var record = self.traffic(failing: 0..<3_000, 6_000..<7_000)
        #expect(try record.measures().measureMetric(self.rto) == .unknown("no fault was injected"))
        record.fault("region-down us-east-1 errors", from: 6_000, until: 7_000)
        #expect(try record.measures().measureMetric(self.rto) == .known(Record.ms(1_002)))
    }

    @Test("rto cannot pass until clients recover, which a failover achieves")
    func failover() throws {
        var record = self.traffic(failing: 8_000..<10_000)
        record.fault("region-down us-east-1 errors", from: 8_000, until: nil)
        let limit = Expectation("rto < 1m", self.rto, .below, Record.ms(60_000))
        #expect(limit.evaluate(try record.measures().measureMetric(self.rto)).word == "undecided")
        record.ask(in: 1, at: 10_000)
        let measures = try record.measures()
        #expect(measures.measureMetric(self.rto) == .known(Record.ms(2_002)))
        let failed = measures.measureMetric(MetricSelector(.rto, region: "us-east-1"))
        #expect(limit.evaluate(failed).word == "undecided")
        #expect(measures.measureMetric(MetricSelector(.rto, region: "eu-west-1")) == .known(0))
    }

    @Test(
        "rpo covers unreplicated MREC writes, but no durable MRSC ones",
        arguments: [false, true]
    )
    func recoveryPoint(isStrong: Bool) throws {
        var record = Record()
        let table = record.history.names.internTable("t")
        for (region, origin) in [(0, nil), (1, 0)] as [(RegionRank, RegionRank?)] {
            let birth = TableCreationEvent(
                table,
                in: region,
                from: origin,
                isStrong: isStrong,
                time: 0
            )
            record.history.append(.table(birth))
        }
        record.write("oldest", in: 0, at: 298, after: 5_000)
        record.write("replicated", in: 0, at: 500, after: 50)
        record.write("newest", in: 0, at: 900, after: 5_000)
        record.fault("region-down us-east-1 dead", from: 1_000, until: 5_000)
        record.ask(at: 1_500, error: "InternalServerError")
        let measures = try record.measures()
        #expect(
            measures.measureMetric(MetricSelector(.rpo)) == .known(isStrong ? 0 : Record.ms(700))
        )
        #expect(
            measures.measureMetric(MetricSelector(.rpo, unit: .count)) == .known(isStrong ? 0 : 2)
        )
        #expect(measures.measureMetric(MetricSelector(.late)) == .known(Record.ms(700)))
    }
}
