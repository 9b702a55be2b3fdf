import History

/// The steady traffic of one kind of request before the first fault.
struct TrafficBaseline {
    /// The successes per nanosecond.
    let rate: Double
    /// The longest time without a success.
    let longestPause: HistoryTime
    /// The variance of the pauses over their squared mean: 0 for a timer, 1 for random arrivals.
    let dispersion: Double
    /// The median duration of a success.
    let latency: HistoryTime
    /// The successes that the baseline consists of, in the order of their ends.
    let successes: ArraySlice<ClientAttempt>

    static let lengthMin: HistoryTime = 800_000_000
    private static let lengthMax: HistoryTime = 20_000_000_000
    private static let countMin = 5

    /// Returns nil if the traffic was too short, sparse or irregular to have a normal rate.
    ///
    /// `successes` are in the order of their ends, and all ended before `fault`.
    init?(_ successes: ArraySlice<ClientAttempt>, fault: HistoryTime) {
        guard let first = successes.first?.end, fault - first >= Self.lengthMin else { return nil }
        var length = min(fault - first, Self.lengthMax)
        // A program may start slowly, or with a burst that fills its tables.
        while true {
            let recent = successes.count { $0.end >= fault - length / 2 }
            let early = successes.count { $0.end >= fault - length } - recent
            guard max(early, recent) > 2 * min(early, recent) + 3 else { break }
            guard length >= Self.lengthMin else { return nil }
            length /= 2
        }
        let kept = successes.drop { $0.end < fault - length }
        guard kept.count >= Self.countMin else { return nil }
        let times = kept.map(\.end)
        let pauses = zip([fault - length] + times, times + [fault]).map { $1 - $0 }
        self.longestPause = pauses.max() ?? 0
        guard self.longestPause * 3 <= max(length, Self.lengthMin) else { return nil }
        let inner = pauses.dropFirst().dropLast().map { Double($0) }
        let mean = max(inner.reduce(0, +) / Double(inner.count), 1)
        let squares = inner.map { ($0 - mean) * ($0 - mean) }.reduce(0, +)
        self.dispersion = squares / Double(inner.count) / (mean * mean)
        self.rate = Double(kept.count) / Double(length)
        self.latency = kept.map { $0.end - $0.start }.sorted()[kept.count / 2]
        self.successes = kept
    }
}
