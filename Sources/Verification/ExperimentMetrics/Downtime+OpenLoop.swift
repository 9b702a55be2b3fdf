import History

extension Downtime {
    /// Measures requests that were sent on a schedule, so that every missing success is a failure.
    ///
    /// `calls` are in the order of their starts. `part` is the share of them that went to the
    /// regions which failed.
    init(
        _ source: Source,
        scheduled calls: [(start: HistoryTime, isSuccess: Bool)],
        part: Double = 1,
        faults: FaultPeriods
    ) {
        self.init(source: source)
        guard let first = calls.first?.start, let last = calls.last?.start else { return }
        let threshold = Self.threshold(ofPart: part)
        let rate = Double(calls.count) * Double(Self.second) / Double(max(last - first, 1))
        // The second term keeps a random run of successes in other regions from ending a dip.
        let recovery = max((1 - threshold) * rate, 2 + 8 * (1 - part))
        var curve = SurplusCurve(start: first, noise: 0, recovery: recovery)
        var level = 0.0
        for call in calls {
            curve.add(level, at: call.start)
            level += (call.isSuccess ? 1 : 0) - threshold
        }
        curve.add(level, at: last)
        for dip in curve.finishedDips.compactMap(faults.caused) { self.add(dip) }
        guard let dip = curve.openDip.flatMap(faults.caused) else { return }
        self.add(dip)
        // If errors come at a low rate, one of the last requests can be one by chance.
        guard dip.length >= Self.periodMin, last - dip.until < Self.second else { return }
        self.unfinished = dip
        // Only successes since the trough may be the start of a recovery.
        let hasResumed = calls.reversed().prefix { $0.start >= dip.until }.allSatisfy(\.isSuccess)
        self.isCertainlyDown = dip.length >= Self.second && !(hasResumed && part == 1)
    }
}
