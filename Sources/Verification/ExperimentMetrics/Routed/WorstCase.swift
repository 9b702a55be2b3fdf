import Checkers
import History

/// Upper bounds for what the calls leave open, from assuming the worst about each doubtful call.
///
/// A call is doubtful if its status was unknown before the faults, or if it lacks its usual write.
/// A route can also carry several kinds of work, and all of its failures may belong to one kind.
struct WorstCase: Sendable {
    private(set) var downtimes: [Downtime] = []
    private(set) var unservedShare = 0.0

    static let reason =
        "the responses do not show which customers were served; add a journey, whose steps say so"

    init() {}

    /// `unwritten` has the indexes of each route's calls that lack their usual write.
    init(
        _ routed: RoutedTraffic,
        unwritten: [String: [Int]],
        _ context: ServiceContext,
        window: IntervalSet
    ) {
        for seen in routed.routes.map({ $0.route }) where !seen.isJourney {
            let doubtful = seen.newRejections + unwritten[seen.name, default: []]
            let route = seen.assumingFailure(of: doubtful)
            guard route.attempts.contains(where: { !$0.isGood }) else { continue }
            let parts = routed.work.compactMap { $0.part(of: route, among: routed.work) }
            for part in parts + [route] { self.addDowntime(of: part, context) }
            for part in parts + (doubtful.isEmpty ? [] : [route]) {
                let share = RouteAnalysis(outcomesOf: part, context, window: window).unservedShare
                self.unservedShare = max(self.unservedShare, share?.upperBound ?? 0)
            }
        }
    }

    private mutating func addDowntime(of route: RouteTraffic, _ context: ServiceContext) {
        let all = route.customerDowntimes(faults: context.faults, until: context.span.until)
        let overall = route.mostlyFailingPeriods(
            of: Array(route.calls.indices),
            faults: context.faults
        )
        var downtime = Downtime(source: .router)
        // Customers may have moved from one failing region to the next.
        for period in IntervalSet(all.flatMap { $0.periods } + overall.periods).intervals {
            if let last = downtime.periods.last, period.from <= last.until + Downtime.second {
                downtime.periods[downtime.periods.count - 1].until = period.until
            } else {
                downtime.periods.append(period)
            }
        }
        downtime.route = route.name
        downtime.upperBound = IntervalSet(downtime.periods).longest
        downtime.unfinished = all.lazy.compactMap { $0.unfinished }.first
        downtime.inconclusiveReason = Self.reason
        self.downtimes.append(downtime)
    }
}

extension RoutedTraffic {
    /// Returns the served calls without a write of their own, on routes that always wrote before.
    func findUnwrittenCalls(faultStart: HistoryTime) -> [String: [Int]] {
        let writes = self.work.filter { !$0.kind.isRead && !$0.routes.isEmpty }
            .flatMap { $0.requests.values.joined() }.filter { $0.outcome.isServed }
            .sorted { $0.start < $1.start }
        let starts = IntervalSet(writes.map { $0.startInstant })
        let routes = self.allRoutes.filter { route in
            let early = route.attempts.prefix { $0.end < faultStart }.filter { $0.tookEffect }
            return !route.isRead && early.count >= RunMeasurements.baselineCallsMin
                && early.allSatisfy { starts.overlaps($0.span) }
        }
        let calls = routes.flatMap { route in
            route.attempts.enumerated().filter { $1.outcome == .served }
                .map { (route: route.name, index: $0, span: $1.span) }
        }.sorted { $0.span.until < $1.span.until }
        // In this order, the earliest free write gives a maximum matching.
        var isTaken = writes.map { _ in false }
        var unmatched: [String: [Int]] = [:]
        var irregular = Set(self.probeRoutes.map { $0.name })
        for call in calls {
            let first = writes.partitionPoint { $0.start < call.span.from }
            let end = writes.partitionPoint { $0.start <= call.span.until }
            if let free = (first..<end).first(where: { !isTaken[$0] }) {
                isTaken[free] = true
            } else if call.span.until < faultStart {
                irregular.insert(call.route)
            } else {
                unmatched[call.route, default: []].append(call.index)
            }
        }
        return unmatched.filter { !irregular.contains($0.key) }
    }
}
