/// The amount by which a metric may get worse before it is a regression.
///
/// The margins cover what differs between identical runs: the phase of health checks, the writes
/// that are in flight at the fault, and the speed of the machine.
struct RegressionTolerance {
    let unit: MetricUnit
    var isLatency = false
    /// The time resolution of the earlier runs, in seconds.
    let resolution: Double

    /// Returns the highest cost that is no regression from an earlier cost.
    private func limit(after cost: Double) -> Double {
        switch self.unit {
        case .seconds: self.isLatency ? 3 * cost + 0.25 : 1.5 * cost + max(2, self.resolution)
        case .count: 2 * cost + 3 * cost.squareRoot() + 2
        case .ratio: 1.5 * cost
        case .share: cost + min(0.1 + cost / 2, 0.25)
        }
    }

    /// Compares the worst runs; returns nil if the later one is within the tolerance.
    func judge(before: MetricSpread, after: MetricSpread?) -> RowChange.Kind? {
        if before.hasNever { return nil }
        guard let after else { return .unknown }
        let (old, new) = (before.worstCost, after.worstCost)
        let limit = self.limit(after: old.upperBound)
        if after.hasNever { return limit.isFinite ? .regression : .unknown }
        if new.lowerBound > limit { return .regression }
        let mayExceed =
            new.upperBound > limit
            || after.worstReportedCost > self.limit(after: before.worstReportedCost)
        return mayExceed ? .unknown : nil
    }
}
