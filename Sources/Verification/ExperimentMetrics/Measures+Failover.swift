public import History

/// What a global endpoint did, as far as a failover is made of it.
public struct RouteChange: Equatable, Sendable {
    public enum Kind: Sendable {
        /// Health checks call a region unhealthy.
        case noticed
        /// Somebody has switched a region off.
        case switched
        /// The name leads to other regions than before.
        case answered
        /// The first request has gone there.
        case redirected
        /// What it did before this is not known.
        case forgotten
    }

    public var kind: Kind
    public var time: HistoryTime

    public init(_ kind: Kind, at time: HistoryTime) {
        self.kind = kind
        self.time = time
    }
}

/// The first failover through a global endpoint, in parts that add up to the whole.
///
/// ```
/// fault ─detection─▶ known ─decision─▶ new answer ─redirection─▶ first request ─recovery─▶ served
/// ```
extension Measures {
    /// When a part ended, or why that is not known.
    private typealias Moment = Reading

    func failover(_ figure: Figure) -> Reading {
        guard let routes = self.routes else { return .unknown("there was no global endpoint") }
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        guard !routes.contains(where: { $0.kind == .forgotten && $0.time >= self.trouble.from })
        else { return .unknown("the global endpoint's event log is incomplete since the fault") }
        let moments = self.moments(routes.filter { $0.time >= self.trouble.from })
        let (from, until) =
            Figure.failoverParts.firstIndex(of: figure).map { (moments[$0], moments[$0 + 1]) }
            ?? (moments[0], moments[4])
        guard let start = from.value else { return from }
        switch until {
        case .known(let end): return .known(end - start)
        case .atLeast(let end, let why): return .atLeast(end - start, why)
        case .between, .never, .unknown: return until
        }
    }

    /// The five of the picture; none is earlier than one before it.
    private func moments(_ changes: [RouteChange]) -> [Moment] {
        let first = { (kind: RouteChange.Kind, since: HistoryTime?) in
            changes.first { $0.kind == kind && $0.time >= since ?? .max }?.time
        }
        let cause = changes.first { $0.kind == .noticed || $0.kind == .switched }?.time
        let answered = first(.answered, cause)
        // Earlier ones were of regions that the name did not lead to.
        let latest = changes.last { $0.kind == .noticed && $0.time <= answered ?? 0 }?.time
        let noticed = latest ?? first(.noticed, 0)
        let redirected = first(.redirected, answered)
        // Where health checks had seen nothing, whoever switched had the clients' alarm to go by.
        let alarm = Availability.alarm(self.attempts, in: Span(self.trouble.from, self.span.until))
        let known = [noticed, alarm].compactMap { $0 }.first { $0 <= answered ?? .max }
        // Of faults that overlap the first began it; one that was over had no part in it.
        let moment = known ?? answered ?? self.trouble.from
        let faults = self.outages.filter { $0.from <= moment && moment <= $0.until ?? .max }
        let stayed = Moment.unknown("DNS never pointed to another region")
        guard let began = faults.map(\.from).min() else {
            let healed = Moment.unknown("the fault ended before it was detected")
            return Array(repeating: healed, count: 5)
        }
        let trouble = Span(began, faults.map { $0.until ?? .max }.max() ?? .max)
        let unmoved = answered == nil ? stayed : .unknown("no request followed the DNS change")
        return [
            .known(began),
            known.map(Moment.known)
                ?? .unknown("neither health checks nor clients detected the fault in time"),
            answered.map(Moment.known) ?? stayed,
            redirected.map(Moment.known) ?? unmoved,
            redirected.map { self.recovery(after: $0, in: trouble) } ?? unmoved,
        ]
    }

    /// When clients were served again; that must be the failover's doing, and not the healing's.
    private func recovery(after redirected: HistoryTime, in trouble: Span) -> Moment {
        guard redirected < trouble.until else {
            return .unknown("the fault ended before clients failed over")
        }
        let windows = self.impairments
        guard let last = windows.last(where: { $0.from < trouble.until && $0.until > trouble.from })
        else { return .unknown("clients saw no failures") }
        let end = max(redirected, min(last.until, trouble.until))
        let isServed = self.attempts.contains {
            $0.isGood && $0.start >= end && $0.start < trouble.until
        }
        return isServed ? .known(end) : .atLeast(end, "requests kept failing until the fault ended")
    }
}
