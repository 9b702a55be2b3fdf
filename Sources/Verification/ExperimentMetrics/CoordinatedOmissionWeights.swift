import History

/// Corrects a program's requests for coordinated omission.
///
/// A closed-loop program sends nothing while it waits or backs off, so an outage of any length can
/// leave a single sample (Gil Tene, "How NOT to Measure Latency"). The correction has three steps:
///
/// 1. Find the stalls: the periods in which a request is failing or unusually slow.
/// 2. Measure the program's usual interval between requests outside the stalls.
/// 3. Give each stall the weight of the requests that fit into it at that interval.
///
/// Every other request has weight 1, and idle time has none. An open-loop program keeps sending
/// during a stall, so nothing is missing and its weights stay 1. The weights are an estimate and
/// not a bound: they assume that the program would have kept its usual rate.
struct CoordinatedOmissionWeights {
    private struct Stall {
        var span: HistoryInterval
        /// The requests that started during the stall, stalled or not.
        var requests: Range<Int>
    }

    /// A request is slow if it takes longer than this and than twice the median of its kind.
    private static let slowMin: HistoryTime = 10_000_000
    /// The shortest time from which a request rate is estimated.
    private static let sampleMin: HistoryTime = 1_000_000_000

    private let attempts: [ClientAttempt]
    private let span: HistoryInterval
    /// For each request, how long it stalled its client; 0 if it did not.
    private var delays: [HistoryTime] = []
    /// The stalls are in the order of time, and share no request.
    private var stalls: [Stall] = []

    /// Finds the stalls among requests that are sorted by their start.
    init(_ attempts: [ClientAttempt], _ availability: AvailabilityAnalyzer) {
        precondition(attempts.isOrdered { $0.start }, "requests are in the order of their starts")
        let span = availability.span
        self.attempts = attempts
        self.span = span
        let length = { (attempt: ClientAttempt) in
            HistoryInterval(attempt.start, min(attempt.end, span.until)).length
        }
        let group = { (attempt: ClientAttempt) in
            Int(attempt.region) << 8 | Int(attempt.kind.rawValue)
        }
        var lengths: [Int: [HistoryTime]] = [:]
        for attempt in attempts { lengths[group(attempt), default: []].append(length(attempt)) }
        let medians = lengths.mapValues { $0.sorted()[($0.count - 1) / 2] }
        for (index, attempt) in attempts.enumerated() {
            let limit = max(Self.slowMin, 2 * medians[group(attempt), default: 0])
            let isStalled = !attempt.isGood || length(attempt) > limit
            let retry = availability.nextFailedAttemptStart(of: index, in: attempts)
            let delay = isStalled ? retry.map { $0 - attempt.start } ?? length(attempt) : 0
            self.delays.append(delay)
            let until = attempt.start + delay
            if let last = self.stalls.last, attempt.start <= last.span.until {
                self.stalls[self.stalls.count - 1] = Stall(
                    span: HistoryInterval(last.span.from, max(last.span.until, until)),
                    requests: last.requests.lowerBound..<index + 1
                )
            } else if isStalled {
                let stall = Stall(
                    span: HistoryInterval(attempt.start, until),
                    requests: index..<index + 1
                )
                precondition(self.stalls.last?.requests.upperBound ?? 0 <= index)
                self.stalls.append(stall)
            }
        }
    }

    /// Returns the weight of each request, based on the program's rate during `periods`.
    func requestWeights(during periods: [HistoryInterval]) -> [Double] {
        var weights = [Double](repeating: 1, count: self.attempts.count)
        var usual = self.trafficOutsideStalls(during: periods)
        if usual.time < Self.sampleMin { usual = self.trafficOutsideStalls(during: [self.span]) }
        guard usual.time > 0 else { return weights }
        for stall in self.stalls {
            let expected = Double(stall.span.length) * Double(usual.count) / Double(usual.time)
            let sent = Double(stall.requests.count)
            // Random arrivals vary: ignore a difference within three standard deviations.
            guard abs(expected - sent) > 3 * (sent - 1).squareRoot() else { continue }
            if expected > sent {
                let total = Double(self.delays[stall.requests].reduce(0, +))
                precondition(total > 0, "a stall that lacks requests has a delayed one")
                for index in stall.requests {
                    weights[index] += (expected - sent) * Double(self.delays[index]) / total
                }
            } else if stall.span.length >= Self.sampleMin,
                self.attempts[stall.requests].count(where: \.isGood) * 2 < stall.requests.count
            {
                // A program that retries without a pause sends more than usual during an outage.
                for index in stall.requests { weights[index] = max(1, expected) / sent }
            }
        }
        precondition(weights.allSatisfy { $0 > 0 && $0.isFinite }, "every request counts")
        return weights
    }

    /// Counts the requests outside stalls, and the time from each one to the next request.
    private func trafficOutsideStalls(during periods: [HistoryInterval]) -> (
        count: Int, time: HistoryTime
    ) {
        var isInStall = [Bool](repeating: false, count: self.attempts.count)
        for index in self.stalls.lazy.flatMap(\.requests) { isInStall[index] = true }
        var (count, time) = (0, HistoryTime(0))
        for index in self.attempts.indices.dropLast() where !isInStall[index] {
            let start = self.attempts[index].start
            let ends = periods.lazy.filter { $0.from <= start && start <= $0.until }.map(\.until)
            guard let end = ends.max() else { continue }
            count += 1
            time += min(self.attempts[index + 1].start, end) - start
        }
        return (count, time)
    }
}
