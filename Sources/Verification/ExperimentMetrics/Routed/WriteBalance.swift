import Checkers
import History

/// Compares the calls that succeeded with the items that the routed services wrote.
///
/// A buffer that dies with its copy, or a call that skips its write, causes no failed request. But
/// if each call led to the same number of items before the faults, a lasting shortfall shows it.
/// The estimate is the least number of calls by which the writes lagged behind during the last
/// 3 s, so a buffer that is still being flushed does not count. The proportion may have changed
/// for a good reason, so the shortfall raises only the upper bound of `dropped`.
struct WriteBalance {
    /// The time of each item's write, in order.
    private let writes: [HistoryTime]
    private let faultStart, end: HistoryTime

    /// A buffer must have been empty at some moment in this time before the faults and the end.
    private static let flushTime = 3 * Downtime.second

    init(of work: [ServiceWork], in run: RunMeasurements) {
        let parts = run.rawHistory.evidence.operations.lazy.filter { $0.kind.isWrite }
        let items = Dictionary(parts.map { ($0.invokedAt, 1) }, uniquingKeysWith: +)
        let served = work.flatMap { $0.requests.values.joined() }.filter { $0.outcome.isServed }
        self.writes = Dictionary(served.map { ($0.start, 1) }, uniquingKeysWith: +).flatMap {
            time,
            requests in
            repeatElement(time, count: max(requests, items[time] ?? 0))
        }.sorted()
        precondition(self.writes.count >= served.count, "a served write has at least one item")
        self.faultStart = run.faultSpan.from
        self.end = run.observedUntil
    }

    /// Returns how many calls lack their items; nil if the two never kept a fixed proportion.
    func shortfall(of routes: [RouteTraffic]) -> Int? {
        let served = routes.flatMap { $0.attempts }.filter { $0.outcome == .served }
        let (starts, ends) = (served.map { $0.start }.sorted(), served.map { $0.end }.sorted())
        let early = self.writes.prefix { $0 < self.faultStart }
        let calls = starts.partitionPoint { $0 <= early.last ?? 0 }
        guard calls >= 2 * RunMeasurements.baselineCallsMin else { return nil }
        let ratio = max(1, (early.count + calls / 2) / calls)
        let backlog = { (calls: [HistoryTime], time: HistoryTime) in
            calls.partitionPoint { $0 <= time } - self.writes.partitionPoint { $0 <= time } / ratio
        }
        // The call that tests the service before the run is not counted, but its write can be.
        let usual = early.suffix(early.count / 3).map { backlog(starts, $0) }.min() ?? .max
        guard (-1...0).contains(usual), early.count <= (calls + 1) * ratio else { return nil }
        let last = self.writes.filter { $0 + Self.flushTime > self.end } + [self.end]
        let shortfall = last.map { max(0, backlog(ends, $0)) }.min() ?? 0
        precondition(shortfall <= served.count, "only a served call can lack its items")
        return shortfall
    }
}
