import History

extension Downtime {
    /// Measures requests that were sent on a schedule, so that every missing success is a failure.
    ///
    /// The demand is known, so no rate is estimated and both bounds are equal. Each success raises
    /// a curve and each failure lowers it, and the dips of that curve are the downtime.
    ///
    /// `calls` are in the order of their starts. `part` is the share of them that went to the
    /// regions which failed.
    init(
        _ source: TrafficSource,
        scheduled calls: [(start: HistoryTime, isSuccess: Bool)],
        part: Double = 1,
        faults: FaultPeriods
    ) {
        precondition(calls.isOrdered { $0.start }, "calls are in the order of their starts")
        self.init(source: source)
        defer {
            self.certain = IntervalSet(self.periods)
            self.checkInvariants()
        }
        guard let first = calls.first?.start, let last = calls.last?.start else { return }
        let threshold = Self.minimumSuccessRatio(affectedShare: part)
        let rate = Double(calls.count) * Double(Self.second) / Double(max(last - first, 1))
        // The second term keeps a random run of successes in other regions from ending a dip.
        let recovery = max((1 - threshold) * rate, 2 + 8 * (1 - part))
        var curve = ThroughputDipDetector(start: first, recovery: recovery)
        var level = 0.0
        for call in calls {
            curve.addPoint(level, at: call.start)
            level += (call.isSuccess ? 1 : 0) - threshold
        }
        curve.addPoint(level, at: last)
        for dip in curve.finishedDips.map(\.span).compactMap(faults.intervalAfterFirstFault) {
            self.addPeriod(dip)
        }
        guard let dip = (curve.openDip?.span).flatMap(faults.intervalAfterFirstFault) else {
            return
        }
        self.addPeriod(dip)
        // If errors come at a low rate, one of the last requests can be one by chance.
        guard dip.length >= Self.periodMin, last - dip.until < Self.second else { return }
        self.unfinished = dip
        // Only successes since the trough may be the start of a recovery.
        let hasResumed = calls.reversed().prefix { $0.start >= dip.until }.allSatisfy(\.isSuccess)
        self.isCertainlyDown = dip.length >= Self.second && !(hasResumed && part == 1)
    }
}

extension Downtime {
    /// With this part, a curve dips while more than a fifth of the calls fail.
    private static let sensitivePart = 0.45

    /// Measures a probe's calls, which are in the order of their starts.
    ///
    /// The probe has a schedule, so periods in which most calls failed are certain, and so are
    /// stalls of over a second. A smaller share of failures may be one region's customers, all of
    /// whom are down, so it raises only the upper bound.
    init(probe: [ServiceProbeResult], faults: FaultPeriods) {
        let calls = probe.map { (start: $0.span.from, isSuccess: $0.outcome == .succeeded) }
        self.init(.probe, scheduled: calls, faults: faults)
        // A stalled service may serve its backlog within the timeout, so no call need fail.
        let successes = probe.filter { $0.outcome == .succeeded }.map(\.span.until).sorted()
        let length = HistoryInterval(calls.first?.start ?? 0, calls.last?.start ?? 0).length
        let interval = length / HistoryTime(max(1, calls.count - 1))
        for (earlier, later) in zip(successes, successes.dropFirst()) {
            guard
                var stall = faults.intervalAfterFirstFault(
                    HistoryInterval(earlier + interval, later)
                ),
                stall.length > Self.second
            else { continue }
            for dip in self.periods where dip.from < stall.until && stall.from < dip.until {
                stall = HistoryInterval(min(dip.from, stall.from), max(dip.until, stall.until))
            }
            self.periods.removeAll { stall.from <= $0.from && $0.until <= stall.until }
            self.addPeriod(stall)
        }
        self.certain = IntervalSet(self.periods)
        let partial = Downtime(.probe, scheduled: calls, part: Self.sensitivePart, faults: faults)
        self.raiseDowntimeUpperBound(
            to: partial.upperBound,
            because: "between a fifth and a half of the probe's calls kept failing; probe each "
                + "region's customers in a run of their own, or limit availability instead"
        )
        self.checkInvariants()
    }
}
