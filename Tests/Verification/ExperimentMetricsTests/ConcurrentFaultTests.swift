import ExperimentMetrics
import History
import Testing

@Suite("Faults on nodes add up to a region") struct ConcurrentFaultTests {
    private static let cluster = [
        RecordedFault.Region(name: "us-east-1", nodes: ["a", "b", "c"]),
        RecordedFault.Region(name: "eu-west-1", nodes: ["d"]),
    ]

    /// A write waits from 1,002 ms on, and a fault starts every second from 2,002 ms on.
    @Test(
        arguments: [
            (["kill a"], 5_000, 0, false),
            (["kill a", "kill b"], 5_000, 2_000, false),
            (["kill a", "partition b rest"], 5_000, 2_000, false),
            (["kill a", "freeze b", "kill c"], 5_000, 3_000, true),
            (["kill a", "kill b", "kill c"], 500, 0, false),
            (["kill a", "kill b", "kill c", "freeze c"], 5_000, 3_000, false),
            (["kill a", "kill b", "kill c", "kill a"], 2_500, 4_000, true),
            (["kill a", "clock b", "slow c rest"], 5_000, 0, false),
        ] as [([String], UInt64, UInt64, Bool)]
    )
    func rpo(titles: [String], length: UInt64, rpo: UInt64, isDown: Bool) throws {
        var record = Record()
        record.write("w", in: 0, at: 1_000, after: 9_000)
        record.fault("pause-replication us-east-1", from: 500, until: 10_000)
        for (index, title) in titles.enumerated() {
            let start = 2_002 + UInt64(index) * 1_000
            let fault = RecordedFault(releasedTitle: title, in: Self.cluster)
            record.fault("", injected: fault, from: start, until: start + length)
            record.ask(at: start + 100)
        }
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.rpo)) == .known(Record.ms(rpo)))
        #expect(measures.outages.last?.fault.downRegions == (isDown ? ["us-east-1"] : []))
    }
}
