public import History

extension RunMeasurements {
    /// Returns when a metric that only grows first exceeded its limit, or nil if there is no such
    /// time.
    public func firstViolationTime(of expectation: Expectation) -> HistoryTime? {
        let subject = expectation.subject
        guard expectation.relation.isUpperBound else { return nil }
        let allowed =
            expectation.relation == .below ? max(1, expectation.limit) - 1 : expectation.limit
        switch subject.metric {
        case .lost, .discarded, .overwritten:
            let times = self.lossTimes(subject).compactMap { $0 }.sorted()
            return allowed < times.count ? times[Int(allowed)] : nil
        case .unavailable, .degraded:
            return self.customerView(for: subject).errorBudgetExhaustionTime(
                limit: expectation.limit,
                for: subject
            )
        case .rto, .errorWindow:
            let periods =
                subject.metric == .rto
                ? self.measureDowntimes(subject).flatMap(\.periods)
                : self.customerView(for: subject).errorWindows(subject)
            return periods.filter { $0.length > allowed }.map { $0.from + expectation.limit }.min()
        case .converged, .recovered: return self.healedAt.map { $0 + expectation.limit }
        default: return nil
        }
    }

    /// Returns the time at which the accumulated periods reach the limit.
    private func errorBudgetExhaustionTime(limit: HistoryTime, for subject: MetricSelector)
        -> HistoryTime?
    {
        let regions: [RegionRank?] = subject.isOverall ? [nil] : self.selectedRegions(subject)
        let all = regions.map { self.impairedPeriods(subject.metric, in: $0) }
        return all.compactMap { windows -> HistoryTime? in
            var rest = limit
            for window in windows {
                if window.length > rest { return window.from + rest }
                rest -= window.length
            }
            return nil
        }.min()
    }
}
