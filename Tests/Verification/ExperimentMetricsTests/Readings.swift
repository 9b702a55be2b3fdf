import ExperimentMetrics

extension ExpectationResult {
    var word: String {
        switch self {
        case .passed: "held"
        case .failed: "broken"
        case .inconclusive: "undecided"
        }
    }
}

extension MetricReading {
    /// Returns the worse of two bounds, which for a share is the lower.
    func worstValue(in unit: ExperimentMetric.Unit) -> UInt64? {
        if case .between(let low, _, _) = self, unit == .share { low } else { self.value }
    }
}
