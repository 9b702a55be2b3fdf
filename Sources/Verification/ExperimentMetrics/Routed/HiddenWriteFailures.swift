import History

/// The routed service's own writes, as evidence against its successful responses.
///
/// ``ServiceAnalysis`` measures the writes of the copies that had customers, so a standby does not
/// count. A period of their downtime is hidden if a write failed while the copy's calls succeeded,
/// or if the writes fell behind the calls while no route was down. If customers depend on those
/// writes, they were down for that long. The writes may still be background work, so they raise
/// upper bounds and never lower ones.
struct HiddenWriteFailures: Sendable {
    private(set) var downtimes: [Downtime] = []
    /// A bound on the share of the writes that failed, unless customers saw those failures.
    private(set) var unservedShare = 0.0
    let reason: String

    init(_ routed: RoutedTraffic, services: [String], in run: RunMeasurements) {
        let service = services.joined(separator: " or ")
        self.reason =
            "the DynamoDB writes of \(service) failed or stopped while its customers got "
            + "successful responses; if customers do not depend on them, "
            + "write \"of router\" after the metric"
        let end = run.observedUntil
        let (writes, unreported) = Self.writes(of: services, serving: routed, in: run)
        let (context, window) = run.makeServiceContext(writes)
        let analysis = ServiceAnalysis(
            writes,
            context,
            window: window,
            names: run.names,
            countsSilence: false
        )
        let hidden = unreported.times(until: end) { _ in true }
        let seen = IntervalSet(routed.downtimes.flatMap { $0.periods })
        let before = HistoryInterval(run.span.from, context.faults.start)
        let counted = Set(writes.map { $0.start })
        for own in analysis.downtimes {
            let work = routed.work.filter {
                !$0.kind.isRead && $0.kind.tableNames(run.names) == own.table
            }
            let stopped = IntervalSet(own.periods.filter { !own.excused.overlaps($0) })
            let unseen = IntervalSet(
                stopped.union(own.certain).subtracting(seen).intervals.filter { period in
                    period.length >= Downtime.second / 2
                        && !work.allSatisfy {
                            $0.followsDemand(
                                counting: counted,
                                during: period,
                                usual: before,
                                among: routed.allRoutes
                            )
                        }
                }
            )
            let suspects = own.periods.filter { hidden.overlaps($0) || unseen.overlaps($0) }
            guard !suspects.isEmpty else { continue }
            var downtime = Downtime(source: .writes, table: own.table, periods: suspects)
            (downtime.upperBound, downtime.inconclusiveReason) = (
                IntervalSet(suspects).longest, self.reason
            )
            downtime.unfinished = suspects.last { $0 == own.unfinished }
            downtime.checkInvariants()
            precondition(downtime.upperBound <= own.upperBound, "hidden periods are a selection")
            self.downtimes.append(downtime)
        }
        for period in Self.failingPeriods(of: writes, hiddenBy: hidden) {
            var downtime = Downtime(source: .writes, periods: [period])
            (downtime.upperBound, downtime.inconclusiveReason) = (period.length, self.reason)
            if period.until > context.faults.start { self.downtimes.append(downtime) }
        }
        if !self.downtimes.isEmpty || hidden.intersection(window).length > 0 {
            self.unservedShare = analysis.unservedShare?.upperBound ?? 0
        }
        precondition((0...1).contains(self.unservedShare), "a share is from 0 to 1")
    }

    /// Returns the writes of the copies with customers, and the failed ones that no call reported.
    private static func writes(
        of services: [String],
        serving routed: RoutedTraffic,
        in run: RunMeasurements
    ) -> (all: [ClientAttempt], unreported: [ClientAttempt]) {
        let end = run.observedUntil
        var (writes, unreported) = ([ClientAttempt](), [ClientAttempt]())
        for calls in routed.attempts.grouped(by: { $0.region }) {
            let copies = services.map { "\($0)@\(run.names.regions[Int(calls[0].region)])" }
            let callers = run.serviceCallers { copies.contains(run.copyName(of: $0)) }
            let serving = calls.times(until: end, lingering: Downtime.second) {
                $0.outcome != .failed
            }
            let failing = calls.times(until: end) { !$0.tookEffect }
            let succeeding = calls.times(until: end) { $0.tookEffect }
            for write in run.serviceAttempts
            where !write.isRead && write.start <= end && callers.contains(write.caller) {
                let span = HistoryInterval(write.start, min(write.end, end) + 1)
                guard serving.overlaps(span) || failing.overlaps(span) else { continue }
                writes.append(write)
                // A copy whose next calls all fail hides nothing, even if it wrote between two.
                let next = HistoryInterval(span.from, span.until + Downtime.second)
                let isReported =
                    failing.overlaps(span) || failing.overlaps(next) && !succeeding.overlaps(next)
                if !write.isGood, !isReported { unreported.append(write) }
            }
        }
        writes.sort { $0.start < $1.start }
        return (writes, unreported)
    }

    /// Returns the times in which all writes of one kind failed in one region, some unreported.
    ///
    /// The region may have so few customers that the total rate of those writes hardly falls.
    private static func failingPeriods(of writes: [ClientAttempt], hiddenBy hidden: IntervalSet)
        -> [HistoryInterval]
    {
        let streams = writes.grouped { $0.work }.flatMap { $0.grouped { $0.region } }
        return streams.flatMap { $0.split { $0.isGood } }
            .filter { $0.count { hidden.overlaps($0.span) } >= RouteTraffic.failuresMin }
            .map { HistoryInterval($0[$0.startIndex].start, $0[$0.endIndex - 1].start) }
    }
}
