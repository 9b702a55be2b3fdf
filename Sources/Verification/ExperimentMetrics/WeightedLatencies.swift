import History

/// The latencies of requests, each of which can stand for several.
struct WeightedLatencies {
    /// The waits from the shortest to the longest.
    private let waits: [(wait: RunMeasurements.LatencySample, weight: Double)]

    init(_ attempts: some Sequence<(ClientAttempt, Double)>, until end: HistoryTime) {
        var waits: [(wait: RunMeasurements.LatencySample, weight: Double)] = attempts.map {
            // A client that gave up knows only a lower bound.
            ((min($0.end, end) - $0.start, $0.outcome != .none), $1)
        }
        waits.sort { RunMeasurements.isShorterLatency($0.wait, than: $1.wait) }
        self.waits = waits
    }

    /// Returns a percentile, given in thousandths.
    subscript(percentile: Int) -> MetricReading {
        guard var found = self.waits.last?.wait else { return .unknown("no such request was made") }
        // Counting from the slowest request keeps the maximum exact despite rounding.
        let total = self.waits.reduce(0) { $0 + $1.weight }
        var slower = 0.0
        for (wait, weight) in self.waits.reversed() {
            guard slower * 1_000 <= total * Double(1_000 - percentile) else { break }
            found = wait
            slower += weight
        }
        return found.isOver
            ? .known(found.length) : .atLeast(found.length, "requests got no response")
    }
}
