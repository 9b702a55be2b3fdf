public import Primitives

/// The configured lag of one pair of regions over time.
///
/// After a period of unknown lag, the lag stays unknown until replication has caught up.
public struct ConfiguredLagHistory: Sendable {
    /// Each value applies until the next one starts; the first also applies to all earlier times.
    private var periods: [(from: Nanoseconds, lag: ConfiguredReplicationLag)] = []
    /// The start of the current catch-up.
    private var healedAt: Nanoseconds?

    public init() {}

    /// Records the lag that applies from `time` on; times must not decrease.
    ///
    /// `backlogAge` returns the age of the oldest unreplicated change, or nil if it is unknown.
    public mutating func record(
        _ lag: ConfiguredReplicationLag,
        at time: Nanoseconds,
        backlogAge: () -> Nanoseconds?
    ) {
        if let bounds = lag.bounds, case .unknown = self.periods.last?.lag {
            let healedAt = self.healedAt ?? time
            self.healedAt = healedAt
            guard time >= healedAt + ConfiguredReplicationLag.catchUpMin, let age = backlogAge(),
                age <= bounds.upperBound + ConfiguredReplicationLag.catchUpTolerance
            else { return }
        }
        self.healedAt = nil
        if lag != self.periods.last?.lag { self.periods.append((time, lag)) }
    }

    /// Returns the lag of a change that was in flight at some time within a span.
    public func lag(during span: ClosedRange<Nanoseconds>) -> ConfiguredReplicationLag {
        guard !self.periods.isEmpty else { return .unknown("a link with unknown settings") }
        let first = self.periods.lastIndex { $0.from <= span.lowerBound } ?? 0
        return self.periods[first...].prefix { $0.from <= span.upperBound }
            .reduce(self.periods[first].lag) { $0.widenedToInclude($1.lag) }
    }

    /// Drops old periods to bound the memory; their lag becomes unknown.
    public mutating func truncate(toLast count: Int) {
        guard self.periods.count > count else { return }
        self.periods.removeFirst(self.periods.count - count)
        self.periods[0].lag = .disrupted
    }
}
