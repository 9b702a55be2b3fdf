import History

/// Client-side metrics.
extension RunMeasurements {
    /// Returns the ranks that have had the selected name, or all ranks if none is selected.
    func selectedRegions(_ subject: MetricSelector) -> [RegionRank] {
        let all = self.names.regions.indices
        guard let name = subject.region else { return all.map { RegionRank($0) } }
        let names = self.names.regions.map(HistoryRegions.originalName)
        return all.filter { names[$0] == name }.map { RegionRank($0) }
    }

    func attempts(in region: RegionRank) -> [ClientAttempt] {
        self.attempts.selecting { $0.region == region }
    }

    /// Returns the requests of a service, or all requests, in the order of their starts.
    func attempts(of service: String?) -> [ClientAttempt] {
        guard let service else { return self.attempts }
        let callers = self.serviceCallers { self.serviceName(of: $0) == service }
        return self.serviceAttempts.selecting { callers.contains($0.caller) }.ordered { $0.start }
    }

    /// Returns the selected callers of the services' requests.
    func serviceCallers(where isIncluded: (InternedString) -> Bool) -> Set<InternedString?> {
        Set(self.serviceAttempts.lazy.map { $0.caller }).filter { $0.map(isIncluded) == true }
    }

    /// The time after a heal that still counts as part of the fault.
    ///
    /// Clients need time to recover, which is the entire cost of a restart.
    static let recoveryGrace: HistoryTime = 2_000_000_000

    /// Returns the requests to the subject's regions, weighted for coordinated omission.
    private func weightedAttempts(
        _ subject: MetricSelector,
        during periods: [HistoryInterval]
    ) -> [(attempt: ClientAttempt, weight: Double)] {
        let regions = self.selectedRegions(subject)
        let attempts = self.attempts(of: subject.service).filter { regions.contains($0.region) }
        guard !self.isOpenLoop || subject.service != nil else { return attempts.map { ($0, 1) } }
        let weights = CoordinatedOmissionWeights(attempts, self.availabilityAnalyzer)
            .requestWeights(during: periods)
        return zip(attempts, weights).map { ($0, $1) }
    }

    /// The times for which availability counts.
    var availabilityPeriods: [HistoryInterval] {
        self.outages.map {
            HistoryInterval($0.from, $0.until.map { $0 + Self.recoveryGrace } ?? .max)
        }
    }

    /// Returns the availability of the probe or of the worst kind of work, whichever is lower.
    func measureAvailability(_ subject: MetricSelector) -> MetricReading {
        let probe = self.probeCalls(for: subject).map(self.availability)
        if let probe,
            probe.value == nil || subject.isProbeOnly || self.observation.bug == .probeTrusted
        {
            return probe
        }
        guard subject.region == nil, let service = self.analyzeService(subject) else {
            return self.requestAvailability(subject)
        }
        guard let unserved = service.unservedShare else {
            return probe
                ?? .unknown(
                    self.selectedAttempts(subject).isEmpty
                        ? self.noRequestsReason(subject) : "no request took effect during a fault"
                )
        }
        return Self.availability(
            unserved: unserved,
            atMost: probe?.value,
            ifUnclear:
                "the requests do not show how much of the work waited, was retried or was never "
                + "sent; \(self.observation.probeAdvice(for: .availability))"
        )
    }

    /// Converts bounds on the unserved share.
    ///
    /// `exact` is an availability that was counted.
    static func availability(
        unserved: ClosedRange<Double>,
        atMost exact: UInt64?,
        ifUnclear reason: String
    ) -> MetricReading {
        let served = { (share: Double) in
            min(exact ?? .max, 1_000_000 - UInt64((share * 1_000_000).rounded(.up)))
        }
        let (low, high) = (served(unserved.upperBound), served(unserved.lowerBound))
        guard (high - low) * 10 > 1_000_000 - high else {
            return .known(exact == high ? high : (low + high) / 2)
        }
        return .between(low, high, reason)
    }

    /// Returns the share of requests that were served, for generated load or for one region.
    func requestAvailability(_ subject: MetricSelector) -> MetricReading {
        var (all, failed) = (0.0, 0.0)
        for (attempt, weight) in self.weightedAttempts(subject, during: self.availabilityPeriods)
        where self.overlapsFault(attempt, andAfter: Self.recoveryGrace)
            && self.isWork(attempt, selectedBy: subject)
        {
            all += weight
            if !attempt.isGood { failed += weight }
        }
        guard all > 0 else { return .unknown(self.noRequestsReason(subject)) }
        let share = 1_000_000 - min(1_000_000, UInt64((failed * 1_000_000 / all).rounded(.up)))
        // A program that stops with its region sends no request that could fail.
        let window = IntervalSet(self.availabilityPeriods).intersection(
            IntervalSet([self.watchedSpan])
        )
        let down = Double(self.programDowntime(subject).certain.intersection(window).length)
        return .known(
            min(share, 1_000_000 - UInt64(down * 1_000_000 / Double(max(window.length, 1))))
        )
    }

    func noRequestsReason(_ subject: MetricSelector) -> String {
        guard !subject.isProbeOnly else { return "the probe made no call during a fault" }
        if self.isFromRouter(subject) {
            return
                "the router carried no call "
                + "\(subject.route.map { "to \($0) " } ?? "")during a fault"
        }
        let scope =
            (subject.service.map { "by \($0) " } ?? "") + (subject.table.map { "on \($0) " } ?? "")
            + (subject.region.map { "in \($0) " } ?? "")
        return
            "no \(subject.kind.map { $0.name + " " } ?? "")request was made \(scope)during a fault"
    }

    func outageDetectionTime(_ subject: MetricSelector) -> MetricReading {
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        let after = HistoryInterval(self.faultSpan.from, self.span.until)
        let alarms = self.selectedRegions(subject).compactMap {
            AvailabilityAnalyzer.outageDetectionTime(self.attempts(in: $0), in: after)
        }
        guard let first = alarms.min() else { return .unknown("clients saw no failures") }
        // With several faults, attribute the detection to the latest one.
        let cause = self.outages.map(\.from).filter { $0 <= first }.max() ?? self.faultSpan.from
        return .known(first - min(first, cause))
    }

    func measureLatency(_ subject: MetricSelector) -> MetricReading {
        if let calls = self.probeCalls(for: subject) {
            return Self.latencyPercentile(subject.percentile, of: calls.map(\.latencySample))
        }
        let attempts = self.weightedAttempts(subject, during: [self.span])
            .filter { subject.kind ?? $0.attempt.kind == $0.attempt.kind }
        return WeightedLatencies(attempts.lazy.map { ($0, $1) }, until: self.span.until)[
            subject.percentile
        ]
    }

    typealias LatencySample = (length: HistoryTime, isOver: Bool)

    /// Orders waits by length; of two equal waits, the unfinished one is longer.
    static func isShorterLatency(_ one: LatencySample, than other: LatencySample) -> Bool {
        (one.length, one.isOver ? 0 : 1) < (other.length, other.isOver ? 0 : 1)
    }

    /// Returns a percentile, given in thousandths, or nil if there are no waits.
    static func percentile(_ percentile: Int, of waits: [LatencySample]) -> LatencySample? {
        let sorted = waits.sorted(by: self.isShorterLatency)
        return self.percentileIndex(percentile, of: sorted.count).map { sorted[$0] }
    }

    /// Returns the index of a percentile, given in thousandths, among `count` sorted values.
    static func percentileIndex(_ percentile: Int, of count: Int) -> Int? {
        count == 0 ? nil : max(0, (count * percentile + 999) / 1_000 - 1)
    }
}
