import Primitives

/// What health checks have made of a region: it is called otherwise only after a run of them.
struct RegionHealth: Sendable {
    /// As on Route 53, a region is healthy until checks say otherwise.
    private(set) var isHealthy = true
    private(set) var since: Instant
    /// The latest checks in a row that speak against what it is called.
    private(set) var streak = 0

    init(since: Instant) { self.since = since }

    /// Counts a check, and tells what is new by it.
    mutating func checked(passed: Bool, threshold: Int, now: Instant) -> [RouteEvent.Kind] {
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
