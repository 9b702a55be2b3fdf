import History

/// Successful calls that lacked a write which every call of their route had before the faults.
public struct UnwrittenCalls: Sendable {
    public let route: String
    public let region: String
    public let table: String
    public let count: Int
    /// The number of these calls during which such a write failed.
    public let withFailedWrite: Int
    public let span: HistoryInterval
}

extension RunMeasurements {
    /// Fewer calls before the first fault could each meet an unrelated write by chance.
    static let baselineCallsMin = 5

    /// Returns the calls that succeeded without their write, the largest group first.
    ///
    /// The write of a concurrent call counts for both, so the counts are lower bounds.
    public func unwrittenCalls() -> [UnwrittenCalls] {
        guard let routed = self.routed else { return [] }
        let (start, end) = (self.faultSpan.from, self.observedUntil)
        let isDone = { (write: ClientAttempt) in [.served, .rejected].contains(write.outcome) }
        var found: [UnwrittenCalls] = []
        for writes in self.routedServiceAttempts.filter({ !$0.isRead })
            .grouped(by: { $0.work.tables })
        {
            let done = writes.times(until: end, where: isDone)
            let failed = writes.times(until: end) { !isDone($0) }
            for route in routed.allRoutes {
                let served = route.attempts.filter { $0.outcome == .served }
                let before = served.filter { $0.end < start }
                guard before.count >= Self.baselineCallsMin,
                    before.allSatisfy({ done.overlaps($0.span) })
                else { continue }
                let unwritten = served.filter {
                    !done.overlaps($0.span) && self.overlapsFault($0, andAfter: 0)
                }
                found += unwritten.grouped { $0.region }.map { calls in
                    UnwrittenCalls(
                        route: route.name,
                        region: self.names.displayName(region: calls[0].region),
                        table: self.tableNames(of: writes[0]),
                        count: calls.count,
                        withFailedWrite: calls.count { failed.overlaps($0.span) },
                        span: HistoryInterval(calls[0].start, calls[calls.count - 1].end)
                    )
                }
            }
        }
        return found.sorted { $0.count > $1.count }
    }
}
