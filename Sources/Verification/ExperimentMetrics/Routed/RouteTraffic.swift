import Checkers
public import History

/// The calls of one route, judged by the statuses that the route returns without a fault.
struct RouteTraffic: Sendable {
    let name: String
    let calls: [RoutedCall]
    /// One attempt for each call.
    ///
    /// The router cannot recognize a retry, so none is linked.
    private(set) var attempts: [ClientAttempt]

    /// `window` is the time in which a fault can affect responses.
    init(_ route: RouteClassifier.Route, regions: [String], window: IntervalSet, bug: MeterBug?) {
        (self.name, self.calls) = route
        let start = window.intervals.first?.from ?? .max
        let calm = route.calls.filter { $0.outcome == .responded && !window.overlaps($0.span) }
        let usual = Set(calm.compactMap { $0.status })
        let before = Set(calm.filter { $0.span.from < start }.compactMap { $0.status })
        // A form that always redirects has no better response than that.
        let best =
            (route.calls.compactMap { $0.outcome == .responded ? $0.status : nil }.min() ?? 200)
            / 100
        let judge = { (status: Int) -> ClientAttempt.Outcome in
            if status < 300 || status == 304 { return .served }
            if status >= 500 || status == 429 || status == 408 { return .failed }
            if bug == .anyStatusServes { return .served }
            if status / 100 == best, before.isEmpty || before.contains(status) { return .served }
            return usual.contains(status) ? .rejected : .failed
        }
        var rank = 0
        self.attempts = route.calls.enumerated().map { index, call in
            // A call without a region counts where the previous one went.
            rank = call.region.flatMap(regions.firstIndex) ?? rank
            var attempt = ClientAttempt(
                start: call.span.from,
                end: call.outcome == .open ? .max : max(call.span.from, call.span.until),
                region: RegionRank(rank),
                kind: ["GET", "HEAD", "OPTIONS"].contains(call.method) ? .getItem : .putItem
            )
            attempt.target = .call(index)
            if call.outcome == .failed { attempt.outcome = .failed }
            if call.outcome == .responded { attempt.outcome = call.status.map(judge) ?? .failed }
            return attempt
        }
    }

    /// Returns the probe's route with the probe's verdict on each response, whatever its status.
    func judged(by probe: [ServiceProbeResult]) -> RouteTraffic {
        var copy = self
        for (index, call) in self.calls.enumerated() where call.outcome == .responded {
            let earlier = probe[..<probe.partitionPoint { $0.span.from <= call.span.from }]
            guard let result = earlier.last, result.span.until >= call.span.until else { continue }
            copy.attempts[index].outcome = result.outcome == .succeeded ? .served : .failed
        }
        return copy
    }

    /// Whether the route got client errors and never anything better, so that it did no work.
    var isAlwaysRejected: Bool {
        self.calls.compactMap { $0.status }.min().map { (400..<500).contains($0) } ?? false
    }

    /// Returns the periods in which all calls with one word failed, too often for chance.
    ///
    /// The word may name an operation, as in `?action=pay`, or only one item.
    func failingWordPeriods(until end: HistoryTime) -> [HistoryInterval] {
        let isBad = self.attempts.map { !$0.isGood }
        guard isBad.contains(true) else { return [] }
        var failuresBefore = [0]
        var indexes: [Substring: [Int]] = [:]
        for (index, call) in self.calls.enumerated() {
            failuresBefore.append(failuresBefore[index] + (isBad[index] ? 1 : 0))
            for word in RouteClassifier.words(of: call) { indexes[word, default: []].append(index) }
        }
        return indexes.values.flatMap { own in
            own.split { !isBad[$0] }.compactMap { run -> HistoryInterval? in
                let (first, last) = (own[run.startIndex], own[run.endIndex - 1])
                let others = last + 1 - first - run.count
                let failed = failuresBefore[last + 1] - failuresBefore[first] - run.count
                let share = Double(failed + 1) / Double(others + 1)
                guard run.dropFirst().reduce(1.0, { chance, _ in chance * share }) < 0.001 else {
                    return nil
                }
                return HistoryInterval(
                    self.attempts[own[max(0, run.startIndex - 1)]].start,
                    run.endIndex < own.count ? self.attempts[own[run.endIndex]].end : end
                )
            }
        }
    }
}

extension RoutedCallLog {
    private static let sampleMax = 500
    private static let recentMax = 20_000

    /// Returns the calls that are overdue or that ended at or after `time`, with their results.
    ///
    /// The run's first calls show each route's usual statuses.
    public func recentCalls(since time: HistoryTime, now: HistoryTime, faultAt: HistoryTime?)
        -> [(call: RoutedCall, route: String, isServed: Bool)]
    {
        let isRecent = { (call: RoutedCall) in
            call.outcome == .open
                ? call.span.from + ClientAttempt.timeout < now : call.span.until >= time
        }
        let later = self.calls.dropFirst(Self.sampleMax).suffix(Self.recentMax).filter(isRecent)
        let sample = Array(self.calls.prefix(Self.sampleMax) + later.suffix(Self.sampleMax))
        let window = IntervalSet(faultAt.map { [HistoryInterval($0, .max)] } ?? [])
        return RouteClassifier.classify(sample).flatMap { route in
            let traffic = RouteTraffic(route, regions: [], window: window, bug: nil)
            return zip(traffic.calls, traffic.attempts).filter { isRecent($0.0) }.map {
                ($0, route.name, $1.isGood)
            }
        }
    }
}
