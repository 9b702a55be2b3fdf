import History

/// The outcomes of similar calls or DynamoDB requests to one region during a period.
public struct TrafficGroup: Sendable {
    public let region: String
    /// The copy of a service that sent the requests, such as `api@us-east-1`.
    public let caller: String?
    /// The route of calls, or the tables of requests; empty for generated load.
    public let target: String
    public let isRead: Bool
    public let count: Int
    /// The number that succeeded before the period.
    public let earlier: Int
    /// The number that failed, including the slow and the unanswered ones.
    public let failed: Int
    /// The number that were served, but too late.
    public let slow: Int
    public let unanswered: Int
    /// The most frequent error of the failed requests.
    public let error: String?
    /// The time from the start of the first failed request to the start of the last.
    public let failing: HistoryInterval?
    /// The longest wait of a failed request.
    public let longestWait: HistoryInterval?
    /// The part of ``failing`` in which only open connections kept calls in the region.
    public fileprivate(set) var stuck: HistoryInterval?

    /// Summarizes attempts that share their region and caller, in the order of their starts.
    init(
        _ all: [ClientAttempt],
        target: String,
        during period: HistoryInterval,
        in run: RunMeasurements
    ) {
        let end = run.watchedSpan.until
        let met = all.filter {
            $0.start < period.until && $0.end > period.from && $0.knownAt <= end
                && ($0.start >= period.from || !$0.isGood)
        }
        let bad = met.filter { !$0.isGood || $0.outcome == .absent }
        self.region = run.names.displayName(region: all[0].region)
        self.caller = all[0].caller.map(run.copyName)
        (self.target, self.isRead) = (target, all[0].isRead)
        (self.count, self.failed) = (met.count, bad.count)
        self.earlier = all.count { $0.isGood && $0.start < period.from }
        self.slow = bad.count { $0.outcome.isServed && !$0.isGood }
        self.unanswered = bad.count { $0.outcome == .none }
        self.error = bad.filter { [.failed, .absent].contains($0.outcome) }.grouped { $0.error }
            .max { $0.count < $1.count }?[0].error.map { run.names.displayName($0) }
        self.failing = bad.last.map { HistoryInterval(bad[0].start, $0.start) }
        self.longestWait = bad.map { HistoryInterval($0.start, min($0.end, end)) }
            .max { $0.length < $1.length }
    }
}

/// The router's calls and the DynamoDB requests of one period.
public struct TrafficEvidence: Sendable {
    public let period: HistoryInterval
    /// Empty unless the metric comes from the router's calls.
    public let calls: [TrafficGroup]
    public let requests: [TrafficGroup]
    /// Nil if nothing failed, and the clients only fell silent.
    public let failures: FailureEvidence?
}

extension RunMeasurements {
    /// Returns the traffic behind a metric of service, or nil for another metric.
    ///
    /// The period is the longest downtime, or else the time of the faults.
    public func trafficEvidence(for subject: MetricSelector) -> TrafficEvidence? {
        let metrics: [ExperimentMetric] =
            [.rto, .availability, .unavailable, .degraded, .errorWindow, .failover]
            + ExperimentMetric.loadMetrics
        guard metrics.contains(subject.metric) else { return nil }
        let periods = self.measureDowntimes(subject).flatMap { downtime in
            (downtime.periods + [downtime.unfinished].compactMap { $0 }).map { (downtime, $0) }
        }
        // Certain downtime is what fails a limit, even if a possible one is longer.
        let weight = { (downtime: Downtime, period: HistoryInterval) in
            (downtime.certain.intersection(IntervalSet([period])).longest, period.length)
        }
        let worst = periods.max { weight($0.0, $0.1) < weight($1.0, $1.1) }
        let period = worst?.1 ?? self.faultSpan
        guard let traffic = self.routedTraffic(for: subject) else {
            let own = self.selectedAttempts(subject)
            // Only the gateway knows the errors that generated load got.
            let recorded = self.isOpenLoop ? self.recordedAttempts : own
            return TrafficEvidence(
                period: period,
                calls: [],
                requests: self.groupRequests(own, during: period),
                failures: self.failureEvidence(ofRequests: recorded, during: period)
            )
        }
        let routes =
            worst?.0.source == .probe
            ? traffic.probeRoutes : traffic.allRoutes
        var named = routes.filter { $0.name == worst?.0.route }
        // A journey ends at its first failed step, so a later step lacks most of the failures.
        if named.first?.isJourney == true { named = routes.filter { $0.isJourney } }
        if named.isEmpty { named = routes }
        let calls = named.flatMap { route in
            route.attempts.grouped { $0.region }.map { attempts -> TrafficGroup in
                var group = TrafficGroup(attempts, target: route.name, during: period, in: self)
                group.stuck = group.failing.flatMap {
                    route.stuckPart(of: $0, in: attempts[0].region)
                }
                return group
            }
        }
        let own = self.selectedAttempts(subject) + self.routedServiceAttempts
        return TrafficEvidence(
            period: period,
            calls: calls,
            requests: self.groupRequests(own, during: period),
            failures: self.failureEvidence(of: named, during: period)
        )
    }

    /// The DynamoDB requests of the whole run.
    public var requestGroups: [TrafficGroup] {
        self.groupRequests(
            self.attempts + (self.isOpenLoop ? self.serviceAttempts : []),
            during: HistoryInterval(self.span.from, self.observedUntil)
        )
    }

    /// The DynamoDB requests of the service behind the router.
    var routedServiceAttempts: [ClientAttempt] {
        (self.observation.routedCalls?.services ?? []).flatMap { self.attempts(of: $0) }
    }

    func tableNames(of attempt: ClientAttempt) -> String {
        attempt.work.tables.map { self.names.displayName(InternedTable($0)) }
            .joined(separator: " and ")
    }

    private func groupRequests(_ attempts: [ClientAttempt], during period: HistoryInterval)
        -> [TrafficGroup]
    {
        attempts.grouped { $0.caller }.flatMap { own in
            own.grouped { [UInt32($0.region), $0.isRead ? 1 : 0] + $0.work.tables }.map {
                TrafficGroup($0, target: self.tableNames(of: $0[0]), during: period, in: self)
            }
        }
    }
}
