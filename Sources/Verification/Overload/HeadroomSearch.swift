/// Bisects on production's rate, for the highest one at which a run passes.
public struct HeadroomSearch: Sendable {
    private let rates: ClosedRange<Int>
    private let production: Int
    private var results: [Int: Bool] = [:]
    /// The rate at which the busiest resource of the first run would be fully used.
    private var estimate: Double?

    /// The search ends when a rate passes and one that is at most so much higher fails.
    private static let precision = 1.05

    /// Creates a search that starts at `production`, and stays within `rates`.
    public init(production: Int, rates: ClosedRange<Int>) {
        precondition(rates.contains(production), "the experiment itself can run")
        (self.production, self.rates) = (production, rates)
    }

    public var lowestFailure: Int? { self.results.filter { !$0.value }.keys.min() }

    /// The highest rate that passed below every failure.
    public var limit: Int? {
        self.results.filter { $0.value && $0.key < self.lowestFailure ?? .max }.keys.max()
    }

    /// Records a run; `utilization` is the demand on its busiest resource over that one's capacity.
    public mutating func record(rate: Int, hasPassed: Bool, utilization: Double?) {
        if self.results.isEmpty, let utilization, utilization > 0 {
            self.estimate = Double(rate) / utilization
        }
        self.results[rate] = hasPassed
    }

    /// The rates to try next, which can run side by side; none when the search is over.
    public var nextRates: [Int] {
        guard !self.results.isEmpty else { return [self.production] }
        let (low, high) = (self.limit.map(Double.init), self.lowestFailure.map(Double.init))
        if let low, let high, high <= low * Self.precision { return [] }
        let aroundEstimate = self.estimate.map { self.selectOpen([$0 * 0.98, $0 * 1.02]) } ?? []
        guard aroundEstimate.isEmpty else { return aroundEstimate }
        if let low, let high { return self.selectOpen([(low * high).squareRoot()]) }
        if let low { return self.selectOpen([low * 1.2, low * 2]) }
        // A failure that load does not cause shows at the lowest rate too.
        return self.selectOpen([(high ?? 0) * (self.results.count < 4 ? 0.8 : 0.5), 0])
    }

    /// Rounds rates to three digits, and keeps those whose result is unknown.
    private func selectOpen(_ candidates: [Double]) -> [Int] {
        let rounded = candidates.map { candidate in
            let rate = min(candidate, Double(self.rates.upperBound))
            var unit = 1.0
            while rate / unit >= 1_000 { unit *= 10 }
            let nearest =
                rate < Double(self.rates.upperBound) ? (rate / unit).rounded() * unit : rate
            return min(max(Int(nearest), self.rates.lowerBound), self.rates.upperBound)
        }
        return Set(rounded).filter { $0 > self.limit ?? 0 && $0 < self.lowestFailure ?? .max }
            .sorted()
    }
}
