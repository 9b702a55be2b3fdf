import Checkers
import History

/// Measures a route by the outcomes of its calls alone, without a normal rate.
///
/// That suits journeys, which start on a schedule, and slow routes, whose responses are too rare
/// and too late to show a rate.
extension RouteAnalysis {
    init(outcomesOf route: RouteTraffic, _ context: ServiceContext, window: IntervalSet) {
        let downtime = Self.measureDowntime(of: route, context)
        let met = route.attempts.filter { window.overlaps(HistoryInterval($0.start, $0.end)) }
        let counted = Double(met.count { !$0.isGood }) / Double(max(1, met.count))
        let share = { (periods: IntervalSet) in
            Double(periods.intersection(window).length) / Double(max(1, window.length))
        }
        // A client that waits for each response can fail much more often than it succeeds.
        let low = route.isJourney ? counted : min(counted, share(downtime.certain))
        let high = route.isJourney ? counted : max(counted, share(IntervalSet(downtime.periods)))
        self.init(route: route, downtime: downtime, unservedShare: met.isEmpty ? nil : low...high)
    }

    private static func measureDowntime(of route: RouteTraffic, _ context: ServiceContext)
        -> Downtime
    {
        let (attempts, faults, end) = (route.attempts, context.faults, context.span.until)
        var downtime = route.mostlyFailingPeriods(of: Array(attempts.indices), faults: faults)
        if !route.isJourney, !route.hasFinished(context),
            end > route.lastActivity + max(2 * Downtime.second, 3 * route.longestPause)
        {
            let silence = faults.intervalAfterFirstFault(HistoryInterval(route.lastActivity, end))
            downtime.unfinished = downtime.unfinished ?? silence
        }
        let runs = attempts.split { $0.isGood }
        if let last = runs.last, last.endIndex == attempts.count,
            let open = faults.intervalAfterFirstFault(.init(last[last.startIndex].start, end)),
            open.length >= Downtime.second
        {
            downtime.periods.append(open)
            downtime.unfinished = downtime.unfinished ?? open
        }
        let failing = runs.map {
            HistoryInterval($0[$0.startIndex].start, min($0[$0.endIndex - 1].end, end))
        }
        downtime.certain = IntervalSet(failing).intersection(IntervalSet(downtime.periods))
        // An outage began at some time between the last success and the first failure.
        let possible = downtime.periods.compactMap { period in
            let previous = attempts[..<attempts.partitionPoint { $0.start < period.from }].last
            let from = min(previous?.end ?? 0, period.from)
            return faults.intervalAfterFirstFault(HistoryInterval(from, period.until))
        }
        downtime.periods = IntervalSet(possible).intervals
        downtime.lowerBound = downtime.certain.longest
        downtime.upperBound = IntervalSet(possible).longest
        downtime.inconclusiveReason =
            "\(downtime.noun) are too rare to show when service ended and returned; send more"
        return downtime
    }
}
