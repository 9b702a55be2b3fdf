import ExperimentMetrics
import History
import Testing

@Suite("Writes that execute after their client has left") struct UnacknowledgedWriteTests {
    @Test(
        "a write that its client abandoned counts neither as lost nor toward RPO",
        arguments: [false, true]
    )
    func notCounted(hasLeft: Bool) throws {
        var record = Record()
        let timestamp = record.ask("a", at: 10, after: nil)
        let id = record.lastID
        if hasLeft {
            record.history.append(.abandoned(AbandonedOperation(id: id, time: Record.ms(11))))
        }
        record.apply("a", timestamp, in: 0, at: 12)
        record.history.append(
            .ok(SuccessfulOperation(id: id, timestamp: timestamp, time: Record.ms(13)))
        )
        record.fault("region-down us-east-1 cut", from: 15, until: 50)
        record.ask(at: 16, error: "ServiceUnavailableException")
        let winner = record.ask("z", in: 1, at: 20)
        record.apply("z", winner, in: 1, at: 21)
        record.apply("z", winner, in: 0, at: 60)
        let measures = try record.measures()
        let expected: UInt64 = hasLeft ? 0 : 1
        #expect(measures.measureMetric(MetricSelector(.lost)) == .known(expected))
        #expect(measures.measureMetric(MetricSelector(.late, unit: .count)) == .known(expected))
    }
}
