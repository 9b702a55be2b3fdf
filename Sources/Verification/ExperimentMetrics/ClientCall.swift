import Checkers
import History

/// A request together with its retries, in any region.
struct ClientCall {
    var span: HistoryInterval
    /// The region of the first attempt.
    var region: RegionRank
    /// The outcome of the last attempt.
    var outcome: ClientAttempt.Outcome
    var wasRetried = false
    /// Whether the call failed or was late however the attempts are linked.
    var isCertainlyUnserved: Bool

    var isServed: Bool { self.outcome == .served && self.span.length <= ClientAttempt.timeout }

    /// A request is a retry if an unrelated one would come so soon with less than this probability.
    private static let coincidenceMax = 0.1
    /// So is a request that follows this soon, in a region that the item was not used in.
    private static let fallbackDelayMax: HistoryTime = 20_000_000
    /// A request that comes later than this after a failure is no retry of it.
    private static let backoffMax: HistoryTime = 20_000_000_000

    /// Links each failure to a following request for the same item, and returns calls by start.
    ///
    /// On a busy item, a late retry looks like a new call. The failure then stays a call of its
    /// own, which is not certainly unserved.
    static func link(_ attempts: [ClientAttempt], faultStart: HistoryTime, end: HistoryTime)
        -> [ClientCall]
    {
        let span = HistoryInterval(attempts.first?.start ?? end, end)
        let failed = Set(attempts.filter { $0.outcome != .served }.map(\.target))
        var (calls, others) = ([ClientCall](), [ClientAttempt]())
        calls.reserveCapacity(attempts.count)
        for attempt in attempts {
            if failed.contains(attempt.target) {
                others.append(attempt)
            } else {
                calls.append(ClientCall(attempt, end: end))
            }
        }
        for item in others.grouped(by: \.target) {
            calls += self.link(item: item, faultStart: faultStart, span: span)
        }
        return calls.ordered { $0.span.from }
    }

    private init(_ attempt: ClientAttempt, end: HistoryTime) {
        self.span = HistoryInterval(attempt.start, min(attempt.end, end))
        (self.region, self.outcome) = (attempt.region, attempt.outcome)
        self.isCertainlyUnserved = self.span.length > ClientAttempt.timeout
    }

    private static func link(
        item attempts: [ClientAttempt],
        faultStart: HistoryTime,
        span: HistoryInterval
    ) -> [ClientCall] {
        let successes = attempts.filter { $0.outcome == .served }.map {
            HistoryInterval($0.start, $0.end)
        }
        let busy = successes.reduce(0) { $0 + $1.length }
        let idle = max(span.length - min(span.length, busy), span.length / 100, 1)
        let rate = Double(max(0, successes.count - 1)) / Double(idle)
        let usualRegions = Set(attempts.prefix { $0.start < faultStart }.map(\.region))
        var calls: [ClientCall] = []
        var failures: [(call: Int, end: HistoryTime, region: RegionRank)] = []
        for attempt in attempts {
            var (call, index) = (ClientCall(attempt, end: span.until), calls.count)
            let latest = failures.partitionPoint { $0.end <= attempt.start } - 1
            if latest >= 0, attempt.target != nil {
                let delay = attempt.start - failures[latest].end
                let isFallback =
                    attempt.region != failures[latest].region
                    && !usualRegions.contains(attempt.region)
                    && delay < self.fallbackDelayMax
                if isFallback || Double(delay) * rate < self.coincidenceMax {
                    index = failures.remove(at: latest).call
                    (call.span.from, call.region) = (calls[index].span.from, calls[index].region)
                    call.wasRetried = true
                }
            }
            if index == calls.count { calls.append(call) } else { calls[index] = call }
            guard attempt.outcome != .served else { continue }
            failures.insert(
                (index, attempt.end, attempt.region),
                at: failures.partitionPoint { $0.end <= attempt.end }
            )
        }
        var retriesUntil: HistoryTime = 0
        for (index, call) in calls.enumerated() where !call.isServed {
            let next = successes[successes.partitionPoint { $0.from < call.span.from }...].first
            let isFinal =
                call.isCertainlyUnserved
                || next?.until ?? .max > call.span.from + ClientAttempt.timeout
            calls[index].isCertainlyUnserved = isFinal && call.span.from >= retriesUntil
            if call.outcome != .served {
                retriesUntil = max(retriesUntil, call.span.until + self.backoffMax)
            }
        }
        return calls
    }
}
