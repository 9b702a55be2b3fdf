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
    /// The latest periods in which the region's port was closed, in seconds, oldest first.
    private var closedPeriods: [ClosedRange<UInt64>] = []
    private var closedSince: UInt64?

    static func wholeSeconds(of time: UInt64) -> UInt64 { time / 1_000_000_000 }

    mutating func recordRequest(_ outcome: RequestLog.Outcome, as result: ClientOutcome) {
        let second = Self.wholeSeconds(of: outcome.endedAt)
        if second != self.current.number { self.startBucket(forSecond: second) }
        self.current.requests += 1
        if result == .error { self.current.errors += 1 }
        if result == .rejected { self.current.rejected += 1 }
        guard outcome.status != nil else { return }
        self.latencies.record(outcome.endedAt - outcome.startedAt)
    }

    /// Counts failed requests that have no latency.
    mutating func recordErrors(_ count: UInt64, at time: UInt64) {
        let second = Self.wholeSeconds(of: time)
        if second != self.current.number { self.startBucket(forSecond: second) }
        self.current.requests += count
        self.current.errors += count
    }

    mutating func recordPortState(isClosed: Bool, at time: UInt64) {
        let second = Self.wholeSeconds(of: time)
        guard !isClosed else { return self.closedSince = self.closedSince ?? second }
        // Each stored period ends in a later second, so the limit covers the whole series.
        guard let since = self.closedSince.take(), self.closedPeriods.last?.upperBound != second
        else { return }
        if self.closedPeriods.count > RequestMetricsQuery.secondsMax {
            self.closedPeriods.removeFirst()
        }
        self.closedPeriods.append(since...second)
    }

    /// Returns the series for `seconds`, which must end where the present second begins.
    mutating func metrics(for seconds: Range<UInt64>, region: String) -> RequestMetrics.Region {
        if seconds.upperBound != self.current.number {
            self.startBucket(forSecond: seconds.upperBound)
        }
        let known = Dictionary(self.completed.map { ($0.number, $0) }) { $1 }
        let series = seconds.map { known[$0] ?? SecondBucket() }
        let closed = seconds.map { second in
            second >= self.closedSince ?? .max || self.closedPeriods.contains { $0 ~= second }
        }
        return .init {
            $0.portClosed = closed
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
