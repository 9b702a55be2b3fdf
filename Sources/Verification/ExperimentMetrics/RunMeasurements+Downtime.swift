public import History

/// Downtime and degraded time, for one region or for all requests together.
extension RunMeasurements {
    /// Returns the periods in which a region was down.
    public func downtimePeriods(in region: RegionRank) -> [HistoryInterval] {
        self.impairedPeriods(.unavailable, in: region)
    }

    /// Returns the periods of `.unavailable` or `.degraded`; for all regions if `region` is nil.
    func impairedPeriods(_ metric: ExperimentMetric, in region: RegionRank?) -> [HistoryInterval] {
        let attempts = region.map { self.attempts(in: $0) } ?? self.attempts
        let impaired = self.availabilityAnalyzer.impairedIntervals(attempts)
        // A program that fails over is not impaired, although the region that it left is down.
        let regions = region.map { [$0] } ?? self.names.regions.indices.map { RegionRank($0) }
        let down = regions.map {
            self.availabilityAnalyzer.downIntervals(self.attempts(in: $0))
        }
        return self.availabilityAnalyzer.mergeFlaggedTimeBuckets(
            impaired.indices.map { bin in
                impaired[bin] && down.contains { $0[bin] } == (metric == .unavailable)
            }
        )
    }

    /// The periods in which all requests together were down or degraded.
    var impairments: [HistoryInterval] {
        self.availabilityAnalyzer.mergeFlaggedTimeBuckets(
            self.availabilityAnalyzer.impairedIntervals(self.attempts)
        )
    }

    /// Returns the total of `.unavailable` or `.degraded`.
    ///
    /// A program is also unavailable while it is down without a failing request.
    func totalImpairedTime(_ subject: MetricSelector) -> MetricReading {
        let failing = self.customerView(for: subject).timeWithFailingRequests(subject)
        guard subject.metric == .unavailable, !self.isOpenLoop, let length = failing.value else {
            return failing
        }
        let downtimes = self.measureDowntimes()
        let (certain, possible) = self.programDowntime(subject)
        let low = certain.length > length + Downtime.precision ? certain.length : length
        if let open = downtimes.first(where: { $0.unfinished.map(possible.overlaps) == true }) {
            return .atLeast(
                low,
                failing.caveat ?? "\(open.noun) had not recovered when the run ended"
            )
        }
        guard failing.caveat == nil, possible.length > low + max(Downtime.precision, low / 10),
            let reason = downtimes.max(by: { $0.upperBound < $1.upperBound })?.inconclusiveReason
        else { return failing.replacingValue(low) }
        return .between(low, possible.length, reason)
    }

    /// Returns when a program was down for a second or more; with a region, also down there.
    ///
    /// A shorter outage is possible downtime if it was proven.
    func programDowntime(_ subject: MetricSelector) -> (certain: IntervalSet, possible: IntervalSet)
    {
        // A region is not to blame for the silence of a program that waits for another one.
        guard !self.isOpenLoop,
            self.outages.contains(where: { $0.fault.target == .serviceCopy })
                || self.selectedRegions(subject).contains(where: {
                    !self.failureTimes(of: $0).isEmpty
                })
        else { return (IntervalSet(), IntervalSet()) }
        var everywhere = subject
        everywhere.region = nil
        let downtimes = self.measureDowntimes(everywhere)
        let probed =
            subject.region == nil
            ? downtimes.filter { $0.source == .probe || $0.source == .router }.flatMap(\.periods)
            : []
        let own = IntervalSet(probed + (self.analyzeService(subject)?.unservedPeriods ?? []))
        let select = { (periods: [HistoryInterval]) in
            IntervalSet(periods.filter { $0.length >= Downtime.second }).intersection(own)
        }
        // A probe has a schedule, so even its short outages are no pauses.
        let exact = IntervalSet(downtimes.filter { $0.source == .probe }.flatMap(\.periods))
            .intersection(IntervalSet(probed))
        let proven = downtimes.flatMap(\.certain.intervals)
        return (
            select(proven).union(exact),
            select(downtimes.flatMap(\.periods)).union(exact)
                .union(IntervalSet(proven).intersection(own))
        )
    }

    /// Returns the time in which requests failed; a lower bound if failures continue.
    func timeWithFailingRequests(_ subject: MetricSelector) -> MetricReading {
        guard !subject.isOverall else { return self.overallImpairedTime(subject.metric) }
        var worst: HistoryTime?
        var isOver = true
        // A region that was removed and added again has a rank for each of its lives.
        var totals: [String: HistoryTime] = [:]
        for region in self.selectedRegions(subject)
        where self.attempts.contains(where: {
            $0.region == region && self.overlapsFault($0, andAfter: 0)
        }) {
            let windows = self.impairedPeriods(subject.metric, in: region)
            let name = HistoryRegions.originalName(of: self.names.regions[Int(region)])
            let length = windows.reduce(totals[name] ?? 0) { $0 + $1.length }
            totals[name] = length
            if length >= worst ?? 0 {
                worst = length
                isOver = windows.last.map { self.hasRecovered(after: $0, in: region) } ?? true
            }
        }
        guard let worst else { return .unknown(self.noRequestsReason(subject)) }
        return isOver
            ? .known(worst) : .atLeast(worst, "service had not recovered when the run ended")
    }

    private func overallImpairedTime(_ metric: ExperimentMetric) -> MetricReading {
        let length = self.impairedPeriods(metric, in: nil).reduce(0) { $0 + $1.length }
        let lastFailure = self.attempts.last { !$0.isGood }?.start
        let isOver = self.attempts.contains { $0.isGood && $0.start >= lastFailure ?? 0 }
        // A request that is still waiting has not been served, even if later requests were.
        guard isOver, !self.attempts.contains(where: { $0.end == .max }) else {
            return .atLeast(length, "some requests were still failing when the run ended")
        }
        return .known(length)
    }

    /// Returns whether a later request succeeded in the region, or anywhere after the last heal.
    ///
    /// Clients that exit or stop sending do not end an outage.
    private func hasRecovered(after window: HistoryInterval, in region: RegionRank) -> Bool {
        self.attempts.contains {
            $0.isGood && $0.start >= window.until
                && ($0.region == region || $0.start >= self.healedAt ?? .max)
        }
    }
}
