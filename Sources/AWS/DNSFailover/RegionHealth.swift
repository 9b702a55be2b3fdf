import Primitives

/// A region's health status, which changes only after several consecutive checks agree.
struct RegionHealth: Sendable {
    /// Whether the region is healthy; as in Route 53, it starts out healthy.
    private(set) var isHealthy = true
    private(set) var since: Instant
    /// The number of consecutive checks that contradict the current status.
    private(set) var streak = 0

    init(since: Instant) { self.since = since }

    /// Records a health check and returns the resulting events.
    mutating func recordCheck(passed: Bool, threshold: Int, now: Instant) -> [RouteEvent.Kind] {
        guard passed != self.isHealthy else {
            self.streak = 0
            return []
        }
        self.streak += 1
        let first: [RouteEvent.Kind] = self.streak > 1 ? [] : [passed ? .checkPassed : .checkFailed]
        guard self.streak >= threshold else { return first }
        (self.isHealthy, self.since, self.streak) = (passed, now, 0)
        return first + [passed ? .healthy : .unhealthy]
    }
}
