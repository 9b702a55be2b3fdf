import ExperimentMetrics
import History
import Testing

@Suite("Lag ends when readers can see a write") struct LagVisibilityTests {
    /// A write is acknowledged at 1,002 ms, and the remote leader applies it 50 ms later.
    private func measure(fault: String, followerDelay: UInt64) throws -> RunMeasurements {
        var record = Record()
        record.write("a", in: 0, at: 1_000, after: 50)
        guard case .apply(var copy)? = record.history.events.last else {
            preconditionFailure("a write ends with its apply in the other region")
        }
        copy.node = record.history.names.internNode("follower")
        copy.time = Record.ms(1_052 + followerDelay)
        record.history.append(.apply(copy))
        record.fault(fault, from: 1_020, until: 1_060)
        record.ask(at: 1_030)
        return try record.measures()
    }

    @Test(
        arguments: [
            ("kill another", 20, 70),
            ("kill follower", 300, 50),
            ("freeze follower", 300, 50),
            ("partition follower ⇄ rest", 300, 50),
            ("kill leader", 5_000, 50),
            ("slow follower ⇄ n1 2 s", 2_000, 2_050),
            ("slow us-east-1 ⇄ eu-west-1 10 ms", 2_000, 50),
        ] as [(String, UInt64, UInt64)]
    )
    func onlyServingFollowersCount(fault: String, delay: UInt64, lag: UInt64) throws {
        let measures = try self.measure(fault: fault, followerDelay: delay)
        #expect(measures.measureMetric(MetricSelector(.lag)) == .known(Record.ms(lag)))
        let latencies = measures.replicationLatencies(
            from: "us-east-1",
            to: "eu-west-1",
            table: nil
        )
        #expect(latencies.map(\.took) == [Record.ms(lag)])
        // The region had the write durably before the last heal.
        #expect(measures.measureMetric(MetricSelector(.converged)) == .known(0))
    }
}
