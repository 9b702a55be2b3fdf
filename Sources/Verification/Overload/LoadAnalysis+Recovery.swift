public import Primitives

/// Tells a recovery from a backlog that still drains, and from a storm that sustains itself.
extension LoadAnalysis {
    public enum Recovery: Equatable, Sendable {
        /// Goodput was normal from this time after the heal on.
        case recovered(after: Nanoseconds)
        case never(watched: Nanoseconds)
        /// A longer observation can change the result.
        case pending(watched: Nanoseconds, Trend)
    }

    /// The change of all servers' backlog in the last ten seconds.
    public enum Trend: Sendable { case empty, draining, steady, growing }

    /// The longest wait for a backlog to drain.
    public static let watchMax: Nanoseconds = .seconds(600)
    /// The time after the failback that shows a trend, and the time that anything else gets.
    private static let trendWindow: Nanoseconds = .seconds(10), watchMin: Nanoseconds = .seconds(15)
    /// A backlog varies by about so many calls between two arrivals.
    private static let backlogNoise = 2.0
    /// Fewer failures, or a smaller rise of their share, can be chance.
    private static let failuresMin = 3, riseMin = 0.1

    /// Nil without a disturbance, and while one lasts.
    public var recovery: Recovery? {
        guard let healedAt = self.healedAt, !self.starts.isEmpty else { return nil }
        let (watched, trend) = (self.until - min(self.until, healedAt), self.trend)
        let last = self.outcomesKnownUntil
        guard last > healedAt else { return .pending(watched: watched, trend) }
        let settled = self.log.failbackTime + self.log.retryExhaustionTime
        let abnormalTime = self.abnormalTimeAfterHeal
        if abnormalTime == 0 || healedAt + abnormalTime + self.goodputWindow <= last {
            // A queue that grows will make its customers time out.
            let isSafe =
                self.backlog(at: self.until, inQueuesOnly: true) <= Self.backlogNoise
                || trend != .growing && watched >= settled + Self.trendWindow
                || watched >= Self.watchMax
            return isSafe ? .recovered(after: abnormalTime) : .pending(watched: watched, trend)
        }
        let needed: Nanoseconds =
            switch trend {
            case .growing: settled + Self.trendWindow
            case .empty: settled + Self.watchMin
            case .steady:
                max(settled + Self.watchMin, min(healedAt - self.firstDisturbance, Self.watchMax))
            case .draining: .max
            }
        let isLasting = self.isAbnormal(during: last - min(last, Self.trendWindow)..<self.until)
        return watched >= needed && isLasting
            ? .never(watched: watched) : .pending(watched: watched, trend)
    }

    /// The time from the heal until the last failure that was part of a low goodput.
    public var abnormalTimeAfterHeal: Nanoseconds {
        guard let healedAt = self.healedAt else { return 0 }
        let window = self.goodputWindow
        let lastFailure = self.failures.last { time in
            time >= healedAt && self.isAbnormal(during: time - min(time, window)..<time + 1)
        }
        return (lastFailure ?? healedAt) - healedAt
    }

    /// Whether a run must keep its traffic going to learn the result.
    public var needsWatching: Bool {
        guard case .pending(let watched, _) = self.recovery else { return false }
        return watched < Self.watchMax
    }

    /// At least two seconds, and the time of ten arrivals.
    private var goodputWindow: Nanoseconds {
        max(.seconds(2), .seconds(10) / Nanoseconds(self.log.schedule?.usualRate ?? 10))
    }

    /// Whether clearly more work failed in a period than before the first disturbance.
    private func isAbnormal(during period: Range<Nanoseconds>) -> Bool {
        let before = 0..<self.firstDisturbance
        let earlier = Double(max(1, self.starts.count(in: before)))
        // A service that already failed most customers has no normal state to return to.
        let usual = min(0.5, Double(self.failures.count(in: before)) / earlier)
        let (failed, total) = (self.failures.count(in: period), self.starts.count(in: period))
        let variance = usual * (1 - usual) * (1 / Double(max(1, total)) + 1 / earlier)
        let limit = min(0.9, usual + max(Self.riseMin, 3 * variance.squareRoot()))
        return failed >= Self.failuresMin && Double(failed) > limit * Double(total)
    }

    public var trend: Trend {
        let earlier = self.backlog(at: self.until - min(self.until, Self.trendWindow))
        let now = self.backlog(at: self.until)
        if now < earlier - Self.backlogNoise { return .draining }
        if now > earlier + Self.backlogNoise { return .growing }
        return now <= Self.backlogNoise ? .empty : .steady
    }

    /// Returns the calls in Atoll's queues, and the abandoned ones that other servers still have.
    private func backlog(at time: Nanoseconds, inQueuesOnly: Bool = false) -> Double {
        var lastTurns = [Nanoseconds](repeating: 0, count: self.log.servers.count)
        var abandoned = 0
        for call in self.log.calls where call.start <= time {
            if let wait = call.wait {
                lastTurns[call.server] = call.start + wait
            } else if !inQueuesOnly, call.outcome == .abandoned, call.end ?? 0 > time {
                abandoned += 1
            }
        }
        return zip(self.log.servers, lastTurns).reduce(Double(abandoned)) { total, pair in
            guard let limits = pair.0.limits, pair.1 > time else { return total }
            return total + Double(pair.1 - time)
                / Double(limits.turnLength(weight: self.log.weight))
        }
    }
}
