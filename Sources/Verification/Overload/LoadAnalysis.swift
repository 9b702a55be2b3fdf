public import Primitives

/// Measures the goodput and the attempts in a ``LoadLog``.
public struct LoadAnalysis: Sendable {
    /// Rates per second in production, one for each step of a chart.
    public struct Series: Codable, Equatable, Sendable {
        public var offered: [Double] = []
        /// The calls, divided by the number that one piece of work needs.
        public var attempts: [Double] = []
        public var served: [Double] = []
    }

    public let log: LoadLog
    let disturbances: [Disturbance]
    /// The end of the observation; later work does not count.
    let until: Nanoseconds
    /// The starts of the work that has an outcome, and the times at which work failed, in order.
    let starts, failures: [Nanoseconds]

    /// A chart has no room for more.
    private static let chartStepsMax: UInt64 = 300
    /// Long enough for a customer's retries, which would otherwise seem to have no first attempt.
    private static let attemptsWindow: Nanoseconds = .seconds(5)

    /// Analyzes the work that began before `until`, and until the traffic stopped.
    public init(_ log: LoadLog, disturbances: [Disturbance], until: Nanoseconds = .max) {
        let until = min(until, (log.works.last?.start ?? 0) + 1)
        (self.log, self.disturbances, self.until) = (log, disturbances, until)
        let works = log.works.filter { $0.outcome != .open && $0.start < until }
        self.starts = works.map(\.start)
        self.failures = works.compactMap {
            if case .failed(let time) = $0.outcome, time < until { time } else { nil }
        }.sorted()
    }

    var firstDisturbance: Nanoseconds { self.disturbances.map(\.start).min() ?? self.until }

    /// Work that fails takes longer than work that is served, so later outcomes are biased.
    var outcomesKnownUntil: Nanoseconds {
        min(self.until, self.log.works.first { $0.outcome == .open }?.start ?? .max)
    }

    /// The end of the last disturbance; nil while one lasts, and without any.
    var healedAt: Nanoseconds? {
        self.disturbances.map { $0.end ?? .max }.max().flatMap { $0 == .max ? nil : $0 }
    }

    /// The served share of the work that began during a disturbance or before the recovery.
    ///
    /// Without a disturbance, all work counts. It is nil if there was none.
    public var goodput: Double? {
        var periods = self.disturbances.map { $0.start..<max($0.start, $0.end ?? .max) }
        if let healedAt = self.healedAt {
            let end =
                if case .recovered(let time) = self.recovery { healedAt + time } else {
                    Nanoseconds.max
                }
            periods.append(healedAt..<end)
        }
        let known = self.outcomesKnownUntil
        let works = self.log.works.filter { work in
            let time = if case .failed(let time) = work.outcome { time } else { work.start }
            return work.start < known && (periods.isEmpty || periods.contains { $0.contains(time) })
        }
        guard !works.isEmpty else { return nil }
        return Double(works.count { $0.outcome == .served }) / Double(works.count)
    }

    /// The calls for each first attempt, in the worst five seconds; nil without calls.
    public var attempts: Double? {
        let calls = self.log.calls.prefix { $0.start < self.until }
        guard let first = calls.first, let last = calls.last else { return nil }
        var (oldest, firstAttempts, worst) = (0, 0, 1.0)
        for (index, call) in calls.enumerated() {
            if !call.isRetry { firstAttempts += 1 }
            while calls[oldest].start + Self.attemptsWindow <= call.start {
                if !calls[oldest].isRetry { firstAttempts -= 1 }
                oldest += 1
            }
            let isWhole = call.start >= min(first.start + Self.attemptsWindow, last.start)
            guard isWhole, firstAttempts > 0 else { continue }
            worst = max(worst, Double(index - oldest + 1) / Double(firstAttempts))
        }
        return worst
    }

    /// Returns the first attempts that one piece of work makes on some servers, if it is served.
    func callsPerWork(on isIncluded: (LoadLog.Server) -> Bool) -> Double {
        let included = self.log.servers.map(isIncluded)
        let served = self.log.works.count { $0.outcome == .served }
        let calls = self.log.calls.count {
            !$0.isRetry && included[$0.server] && self.log.works[$0.work].outcome == .served
        }
        return served == 0 ? 1 : Double(calls) / Double(served)
    }

    /// Returns the rates from `start` until the first open work, in steps of whole seconds.
    public func chart(from start: Nanoseconds) -> (step: Nanoseconds, series: Series) {
        let length = self.outcomesKnownUntil - min(self.outcomesKnownUntil, start)
        let step = Nanoseconds.seconds(1 + length / .seconds(Self.chartStepsMax))
        let count = Int(length / step)
        let perSecond = self.log.weight * 1e9 / Double(step)
        let rates = { (times: [Nanoseconds], divisor: Double) in
            var counts = [Int](repeating: 0, count: count)
            for time in times where time >= start && (time - start) / step < count {
                counts[Int((time - start) / step)] += 1
            }
            return counts.map { (Double($0) * perSecond / divisor * 10).rounded() / 10 }
        }
        let series = Series(
            offered: rates(self.starts, 1),
            attempts: rates(self.log.calls.map(\.start), max(1, self.callsPerWork { _ in true })),
            served: rates(self.log.works.filter { $0.outcome == .served }.map(\.start), 1)
        )
        return (step, series)
    }
}

extension [Nanoseconds] {
    /// Counts the times in a period; they must be in order.
    func count(in period: Range<Nanoseconds>) -> Int {
        self.indices.binarySearchFirst { self[$0] >= period.upperBound }
            - self.indices.binarySearchFirst { self[$0] >= period.lowerBound }
    }
}
