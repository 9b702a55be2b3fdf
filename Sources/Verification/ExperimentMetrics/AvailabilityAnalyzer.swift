import History

/// Classifies each 100 ms interval of a run as healthy, degraded or down.
///
/// A good request counts in the interval of its start. A failed request counts in every interval
/// until its end or its retry, so a silent region is down from the first unanswered request.
/// Reads, writes and both together are judged separately, and the worst result counts, so that
/// successful reads cannot hide an outage of writes.
struct AvailabilityAnalyzer {
    private static let bin: HistoryTime = 100_000_000
    /// Failures that are fewer intervals apart than this belong to one impaired period.
    private static let gapBins = 10

    private struct RequestCounts {
        var all = 0
        var failed = 0

        var isFailing: Bool {
            !AvailabilityAnalyzer.meetsAvailabilityTarget(self.all - self.failed, of: self.all)
        }
        var isDown: Bool { self.failed * 2 > self.all }
    }

    let span: HistoryInterval
    /// The times at which a fault began while no other fault was active.
    private let faultStarts: [HistoryTime]

    init(_ span: HistoryInterval, _ outages: [Outage]) {
        self.span = span
        self.faultStarts = outages.map(\.from).filter { time in
            !outages.contains { $0.from < time && time <= $0.until ?? .max }
        }
    }

    /// Returns whether at least 99% of requests were good.
    static func meetsAvailabilityTarget(_ good: Int, of all: Int) -> Bool { good * 100 >= all * 99 }

    /// Returns the start of the next request if it continues this request's failure.
    ///
    /// A pause between two consecutive failures is retry backoff, and so part of the outage. Every
    /// other pause is idle time, including one that leads from an earlier fault into a new one.
    func nextFailedAttemptStart(of index: Int, in attempts: [ClientAttempt]) -> HistoryTime? {
        guard index + 1 < attempts.count else { return nil }
        let (attempt, next) = (attempts[index], attempts[index + 1])
        guard !attempt.isGood, !next.isGood, attempt.end < next.start,
            !self.faultStarts.contains(where: { attempt.end < $0 && $0 <= next.start })
        else { return nil }
        return next.start
    }

    /// Marks the intervals in which most requests failed, and the failing intervals next to them.
    func downIntervals(_ attempts: [ClientAttempt]) -> [Bool] {
        let tallies = self.countsByKindAndInterval(attempts)
        let isDown = self.bins.map { bin in tallies.contains { $0[bin].isDown } }
        return self.bins.map { bin in
            // An outage begins and ends inside an interval that also has successes.
            isDown[max(0, bin - 1)...min(bin + 1, isDown.count - 1)].contains(true)
                && tallies.contains { $0[bin].isFailing }
        }
    }

    /// Marks the intervals that are down or degraded.
    func impairedIntervals(_ attempts: [ClientAttempt]) -> [Bool] {
        let tallies = self.countsByKindAndInterval(attempts)
        var marks = self.bins.map { _ in false }
        var previous: Int?
        for bin in self.bins where tallies.contains(where: { $0[bin].isFailing }) {
            let first = previous.flatMap { bin - $0 <= Self.gapBins ? $0 : nil } ?? bin
            for index in first...bin { marks[index] = true }
            previous = bin
        }
        return marks
    }

    /// Joins consecutive marked intervals.
    func mergeFlaggedTimeBuckets(_ marks: [Bool]) -> [HistoryInterval] {
        var windows: [HistoryInterval] = []
        for bin in marks.indices where marks[bin] {
            let from = self.span.from + HistoryTime(bin) * Self.bin
            let until = min(from + Self.bin, self.span.until)
            if bin > 0, marks[bin - 1] {
                windows[windows.count - 1].until = until
            } else {
                windows.append(HistoryInterval(from, until))
            }
        }
        return windows
    }

    private var bins: Range<Int> { 0..<Int(self.span.length / Self.bin) + 1 }

    /// Counts all requests, the reads and the writes by interval.
    private func countsByKindAndInterval(_ attempts: [ClientAttempt]) -> [[RequestCounts]] {
        let kinds = attempts.grouped { $0.kind.isRead }
        return ([attempts] + (kinds.count > 1 ? kinds : [])).map(self.countsByInterval)
    }

    private func countsByInterval(_ attempts: [ClientAttempt]) -> [RequestCounts] {
        // Each entry first holds the difference from the previous interval.
        var tallies = [RequestCounts](repeating: RequestCounts(), count: self.bins.count + 1)
        let bin = { self.span.binIndex(of: $0, width: Self.bin) }
        for (index, attempt) in attempts.enumerated()
        where attempt.end >= self.span.from && attempt.start <= self.span.until {
            let first = bin(attempt.start)
            let retry = { self.nextFailedAttemptStart(of: index, in: attempts).map(bin) ?? 0 }
            let end = attempt.isGood ? first + 1 : max(bin(attempt.end) + 1, retry())
            tallies[first].all += 1
            tallies[end].all -= 1
            guard !attempt.isGood else { continue }
            tallies[first].failed += 1
            tallies[end].failed -= 1
        }
        for bin in self.bins.dropFirst() {
            tallies[bin].all += tallies[bin - 1].all
            tallies[bin].failed += tallies[bin - 1].failed
        }
        return tallies
    }

    /// Returns the first time at which under 99 % of the last second's outcomes were good, if any.
    static func outageDetectionTime(
        _ attempts: some Sequence<ClientAttempt>,
        in span: HistoryInterval
    )
        -> HistoryTime?
    {
        // Successes in the preceding second offset the first failures.
        let known = attempts.filter { $0.knownAt + 1_000_000_000 >= span.from }
            .map { (time: $0.knownAt, isGood: $0.isGood) }
            .filter { $0.time <= span.until }
            .sorted { $0.time < $1.time }
        var first = 0
        var good = 0
        for (index, response) in known.enumerated() {
            if response.isGood { good += 1 }
            while known[first].time + 1_000_000_000 < response.time {
                if known[first].isGood { good -= 1 }
                first += 1
            }
            guard !response.isGood, response.time >= span.from else { continue }
            if !self.meetsAvailabilityTarget(good, of: index - first + 1) { return response.time }
        }
        return nil
    }
}
