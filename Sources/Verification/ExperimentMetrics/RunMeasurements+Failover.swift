public import History

/// An event of a global endpoint that is part of a failover.
public struct RouteChange: Equatable, Sendable {
    public enum Kind: Sendable {
        /// Health checks call a region unhealthy.
        case detected
        /// An operator switched a region off.
        case switched
        /// An operator switched a region on again.
        case switchedOn
        /// DNS now points to different regions.
        case dnsChanged
        /// The first request reached a new region.
        case redirected
        /// Earlier events are missing from the log.
        case logTruncated
    }

    public var kind: Kind
    public var time: HistoryTime
    /// The region that was switched.
    public var region: String?

    public init(_ kind: Kind, at time: HistoryTime, region: String? = nil) {
        self.kind = kind
        self.time = time
        self.region = region
    }
}

/// The first failover through a global endpoint, split into four consecutive phases.
///
/// Detection runs from the fault until it is detected, decision until DNS changes, redirection
/// until the first redirected request, and recovery until clients are served.
extension RunMeasurements {
    /// The time at which a phase ended, or the reason why it is unknown.
    private typealias FailoverMilestone = MetricReading

    private static let unchangedDNS = MetricReading.unknown("DNS never pointed to another region")

    /// Whether DNS pointed to another region after the first fault; nil if the run cannot show it.
    public var hasDNSChanged: Bool? {
        if self.measureMetric(MetricSelector(.failover)) == Self.unchangedDNS { return false }
        let start = self.outages.filter { !$0.isEvacuation }.map { $0.from }.min() ?? .max
        let hasChanged = self.routes?.contains { $0.kind == .dnsChanged && $0.time >= start }
        return hasChanged == true ? true : nil
    }

    func failoverTime(_ metric: ExperimentMetric) -> MetricReading {
        guard let routes = self.routes else { return .unknown("there was no global endpoint") }
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        guard
            !routes.contains(where: { $0.kind == .logTruncated && $0.time >= self.faultSpan.from })
        else { return .unknown("the global endpoint's event log is incomplete since the fault") }
        let milestones = self.failoverMilestones(routes.filter { $0.time >= self.faultSpan.from })
        let (from, until) =
            ExperimentMetric.failoverParts.firstIndex(of: metric).map {
                (milestones[$0], milestones[$0 + 1])
            }
            ?? (milestones[0], milestones[4])
        guard let start = from.value else { return until == Self.unchangedDNS ? until : from }
        switch until {
        case .known(let end): return .known(end - start)
        case .atLeast(let end, let why): return .atLeast(end - start, why)
        case .between, .never, .unknown: return until
        }
    }

    /// Returns the start of the fault and the end of each phase, in nondecreasing order.
    private func failoverMilestones(_ changes: [RouteChange]) -> [FailoverMilestone] {
        let first = { (kind: RouteChange.Kind, since: HistoryTime?) in
            changes.first { $0.kind == kind && $0.time >= since ?? .max }?.time
        }
        let cause = changes.first { $0.kind == .detected || $0.kind == .switched }?.time
        let dnsChanged = first(.dnsChanged, cause)
        // Earlier detections concerned regions that DNS did not point to.
        let latest = changes.last { $0.kind == .detected && $0.time <= dnsChanged ?? 0 }?.time
        let noticed = latest ?? first(.detected, 0)
        let redirected = first(.redirected, dnsChanged)
        // The clients' failures are a detection only if an operator acted on them.
        let decided = self.observation.bug == .detectionAssumed ? .max : first(.switched, 0)
        let alarm = AvailabilityAnalyzer.outageDetectionTime(
            self.attempts,
            in: HistoryInterval(self.faultSpan.from, self.span.until)
        ).flatMap { $0 <= dnsChanged ?? decided ?? 0 ? $0 : nil }
        let known = [noticed, alarm].compactMap { $0 }.first { $0 <= dnsChanged ?? .max }
        // The earliest fault that is still active started the failover.
        let detectedAt = known ?? dnsChanged ?? self.faultSpan.from
        let faults = self.outages.filter { $0.from <= detectedAt && detectedAt <= $0.until ?? .max }
        let stayed = Self.unchangedDNS
        guard let began = faults.map(\.from).min() else {
            let healed = FailoverMilestone.unknown("the fault ended before it was detected")
            return Array(repeating: healed, count: 5)
        }
        let faultSpan = HistoryInterval(began, faults.map { $0.until ?? .max }.max() ?? .max)
        let unmoved = dnsChanged == nil ? stayed : .unknown("no request followed the DNS change")
        let undetected =
            cause == nil
            ? "health checks never detected the fault"
            : "neither health checks nor clients detected the fault in time"
        return [
            .known(began),
            known.map(FailoverMilestone.known) ?? .unknown(undetected),
            dnsChanged.map(FailoverMilestone.known) ?? stayed,
            redirected.map(FailoverMilestone.known) ?? unmoved,
            redirected.map { self.serviceRestoredTime(after: $0, in: faultSpan) } ?? unmoved,
        ]
    }

    /// Returns when clients were served again, which must be before the heal to count as a
    /// failover.
    private func serviceRestoredTime(after redirected: HistoryTime, in faultSpan: HistoryInterval)
        -> FailoverMilestone
    {
        guard redirected < faultSpan.until else {
            return .unknown("the fault ended before clients failed over")
        }
        let windows = self.impairments
        guard
            let last = windows.last(where: {
                $0.from < faultSpan.until && $0.until > faultSpan.from
            })
        else { return .unknown("clients saw no failures") }
        let end = max(redirected, min(last.until, faultSpan.until))
        let isServed = self.attempts.contains {
            $0.isGood && $0.start >= end && $0.start < faultSpan.until
        }
        return isServed ? .known(end) : .atLeast(end, "requests kept failing until the fault ended")
    }
}
