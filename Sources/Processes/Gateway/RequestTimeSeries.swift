import ControlAPI
import GlobalReplication

/// One region's request counts and latency percentiles for each of the latest seconds.
struct RequestTimeSeries {
    private struct SecondBucket {
        /// The second on the monotonic clock.
        var number: UInt64 = 0
        var requests: UInt64 = 0
        var errors: UInt64 = 0
        var rejected: UInt64 = 0
        var p50Us: UInt64?
        var p99Us: UInt64?
    }

    /// The completed seconds that had requests, oldest first.
    private var completed: [SecondBucket] = []
    private var current = SecondBucket()
    /// The latencies of the current second's responses.
    private var latencies = Histogram()

    static func wholeSeconds(of time: UInt64) -> UInt64 { time / 1_000_000_000 }

    /// Counts a request; `isError` is true if the service failed or throttled it.
    mutating func recordRequest(_ outcome: RequestLog.Outcome, isError: Bool) {
        let second = Self.wholeSeconds(of: outcome.endedAt)
        if second != self.current.number { self.startBucket(forSecond: second) }
        self.current.requests += 1
        if isError { self.current.errors += 1 }
        guard let status = outcome.status else { return }
        if !isError, status >= 400 { self.current.rejected += 1 }
        self.latencies.record(outcome.endedAt - outcome.startedAt)
    }

    /// Returns the series for `seconds`, which must end where the present second begins.
    mutating func metrics(for seconds: Range<UInt64>, region: String) -> RequestMetrics.Region {
        if seconds.upperBound != self.current.number {
            self.startBucket(forSecond: seconds.upperBound)
        }
        let known = Dictionary(self.completed.map { ($0.number, $0) }) { $1 }
        let series = seconds.map { known[$0] ?? SecondBucket() }
        return .init {
            ($0.region, $0.requests) = (region, series.map(\.requests))
            ($0.errors, $0.rejected) = (series.map(\.errors), series.map(\.rejected))
            ($0.p50Us, $0.p99Us) = (series.map(\.p50Us), series.map(\.p99Us))
        }
    }

    @inline(never) private mutating func startBucket(forSecond second: UInt64) {
        if !self.latencies.isEmpty {
            self.current.p50Us = self.latencies.quantile(perMille: 500) / 1_000
            self.current.p99Us = self.latencies.quantile(perMille: 990) / 1_000
        }
        if self.current.requests > 0 { self.completed.append(self.current) }
        if self.completed.count > RequestMetricsQuery.secondsMax { self.completed.removeFirst() }
        (self.current, self.latencies) = (SecondBucket(number: second), Histogram())
    }
}
