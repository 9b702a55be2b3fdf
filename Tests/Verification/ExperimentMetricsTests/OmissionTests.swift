import ExperimentMetrics
import History
import Testing

/// Programs against an endpoint that has a fault from 2 s to 12 s; times are milliseconds.
@Suite("Coordinated omission and degraded time") struct OmissionTests {
    private typealias Response = (length: UInt64, error: String?)
    private static let fault: Range<UInt64> = 2_000..<12_000

    /// Runs a program for 20 s; `next` returns the next start from a request's start and response.
    private func measures(
        during: (UInt64) -> Response,
        next: (UInt64, Response) -> UInt64
    ) throws -> RunMeasurements {
        var record = Record()
        record.fault("endpoint us-east-1", from: 2_000, until: 12_000)
        var time: UInt64 = 0
        while time < 20_000 {
            let response: Response = Self.fault.contains(time) ? during(time) : (2, nil)
            record.ask(at: time, after: response.length, error: response.error)
            time = next(time, response)
        }
        return try record.measures()
    }

    private func value(_ metric: ExperimentMetric, _ measures: RunMeasurements) throws -> Double {
        let value = Double(try #require(measures.measureMetric(MetricSelector(metric)).value))
        return value / (metric == .availability ? 1e6 : 1e9)
    }

    @Test("a hung request weighs as long as it hangs", arguments: [8, 98, 498] as [UInt64])
    func hang(pause: UInt64) throws {
        let measures = try self.measures(
            during: { (12_000 - $0, nil) },
            next: { $0 + $1.length + pause }
        )
        let served = measures.measureMetric(MetricSelector(.availability)).worstValue(in: .share)
        // Sparse traffic gives a range, which must lie around the true share of a sixth.
        #expect(((pause < 100 ? 130_000 : 0)...200_000).contains(try #require(served)))
        #expect((0.13...0.3).contains(try self.value(.availability, measures)))
        #expect(try self.value(.latency, measures) == 10)
    }

    @Test("errors weigh the same with and without backoff", arguments: [1, 10, 250] as [UInt64])
    func errors(backoff: UInt64) throws {
        let measures = try self.measures(
            during: { _ in (1, "InternalServerError") },
            next: { $0 + ($1.error == nil ? 10 : backoff) }
        )
        #expect(abs(try self.value(.availability, measures) - 2.0 / 12) < 0.01)
        #expect(abs(try self.value(.unavailable, measures) - 10) < 0.25)
        #expect(try self.value(.degraded, measures) == 0)
    }

    @Test("closed and open loops see the same slow period", arguments: [false, true])
    func slow(isOpen: Bool) throws {
        let measures = try self.measures(
            during: { _ in (500, nil) },
            next: { $0 + (isOpen ? 10 : $1.length + 8) }
        )
        for (percentile, length) in [(450, 2), (550, 500)] as [(Int, UInt64)] {
            let reading = measures.measureMetric(MetricSelector(.latency, percentile: percentile))
            #expect(reading == .known(Record.ms(length)))
        }
        #expect(try self.value(.availability, measures) == 1)
    }

    @Test("silence after a failure is an outage, but no latency")
    func idle() throws {
        let measures = try self.measures(
            during: { (2, $0 == 3_000 ? "InternalServerError" : nil) },
            next: { $0 + ($1.error == nil ? 10 : 8_000) }
        )
        #expect(try self.value(.availability, measures) < 0.35)
        #expect(abs(try self.value(.unavailable, measures) - 8) < 0.1)
        #expect(try self.value(.latency, measures) == 0.002)
    }

    @Test("idle time between two faults is not certainly an outage")
    func idleBetweenFaults() throws {
        var record = Record()
        for start in [0, 60_000] as [UInt64] {
            record.fault("endpoint us-east-1", from: start, until: start + 500)
            record.ask(at: start + 100, error: "InternalServerError")
        }
        record.ask(at: 61_000)
        let reading = try record.measures().measureMetric(MetricSelector(.unavailable))
        #expect(reading == .between(Record.ms(200), Record.ms(60_902), reading.caveat ?? ""))
    }

    @Test("some errors are degraded time at any request rate", arguments: [2, 25] as [UInt64])
    func degraded(interval: UInt64) throws {
        let measures = try self.measures(
            during: { (1, $0 / interval % 10 == 0 ? "InternalServerError" : nil) },
            next: { start, _ in start + interval }
        )
        #expect(try self.value(.unavailable, measures) == 0)
        #expect(try self.value(.rto, measures) == 0)
        #expect(abs(try self.value(.degraded, measures) - 10) < 0.25)
        #expect(abs(try self.value(.availability, measures) - 11.0 / 12) < 0.001)
    }

    @Test("successful reads do not hide an outage of writes")
    func writesOnly() throws {
        var record = Record()
        record.fault("partition us-east-1", from: 2_000, until: 12_000)
        for time in stride(from: UInt64(0), to: 14_000, by: 10) {
            let isWrite = time % 2_000 == 0 || time == 13_990
            let fails = isWrite && Self.fault.contains(time)
            record.ask(
                isWrite ? "w\(time)" : nil,
                key: "\(time)",
                at: time,
                error: fails ? "Unavailable" : nil
            )
        }
        let measures = try record.measures()
        #expect(measures.measureMetric(MetricSelector(.errorWindow)) == .known(Record.ms(8_100)))
        let limit = Expectation("rto < 8s", MetricSelector(.rto), .below, Record.ms(8_000))
        #expect(limit.evaluate(measures.measureMetric(limit.subject)) == .failed)
    }
}
