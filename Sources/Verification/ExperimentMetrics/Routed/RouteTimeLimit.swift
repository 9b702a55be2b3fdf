import History

/// Derives the time in which a route must respond from its behavior without faults.
enum RouteTimeLimit {
    /// The limit of calls that only their own timeout can make late.
    static let unlimited: HistoryTime = .max / 4
    /// This many similar waits before the first fault show a route's whole range.
    private static let samplesMin = 5

    /// Returns one second, unless most calls before `start` took over half of that.
    ///
    /// The waits of a long poll vary, and can outlast the time before the first fault. Its limit
    /// therefore also takes the later calls outside `faults` into account.
    static func derive(from calls: [RoutedCall], before start: HistoryTime, faults: IntervalSet)
        -> HistoryTime
    {
        let slow = ClientAttempt.timeout / 2
        let early = calls.selecting { $0.span.until < start || $0.span.from + slow < start }
        let waits = early.map { min($0.span.until, start) - $0.span.from }.sorted()
        guard var longest = waits.last, waits[(waits.count - 1) / 2] > slow else {
            return ClientAttempt.timeout
        }
        let answered = calls.filter { $0.outcome == .responded && $0.status ?? 500 < 500 }
        guard !answered.isEmpty else { return self.unlimited }
        let similar = answered.count { $0.span.until < start && 3 * $0.span.length >= 2 * longest }
        if similar < self.samplesMin || 2 * similar < waits.count {
            let calm = answered.filter { !faults.overlaps($0.span) }.map { $0.span.length }
            longest = max(longest, calm.max() ?? answered.map { $0.span.length }.min() ?? 0)
        }
        return longest + max(ClientAttempt.timeout, longest / 4)
    }
}
