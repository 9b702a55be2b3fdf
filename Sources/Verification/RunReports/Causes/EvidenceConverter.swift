public import ExperimentMetrics
public import History

extension RunReport.Evidence {
    /// The most groups of one kind that a report lists.
    public static let groupsMax = 100
}

/// Converts a run's observations to the report's clock.
public struct EvidenceConverter {
    private let measures: RunMeasurements
    private let reportTime: (HistoryTime) -> Seconds

    public init(_ measures: RunMeasurements, reportTime: @escaping (HistoryTime) -> Seconds) {
        self.measures = measures
        self.reportTime = reportTime
    }

    /// Returns the traffic behind an expectation that did not pass.
    public func makeUnmetCheck(_ expectation: Expectation) -> RunReport.Evidence.UnmetCheck {
        .init {
            $0.text = expectation.text
            $0.region = expectation.subject.region
            $0.destination = expectation.subject.destination
            $0.service = expectation.subject.service
            $0.failures = self.measures.responseEvidence(for: expectation.subject)
            guard let traffic = self.measures.trafficEvidence(for: expectation.subject) else {
                return
            }
            $0.period = self.makePeriod(traffic.period)
            $0.calls = self.makeTraffic(traffic.calls)
            $0.requests = self.makeTraffic(traffic.requests)
            $0.failures = traffic.failures
        }
    }

    public func makeTraffic(_ groups: [TrafficGroup]) -> [RunReport.Evidence.Traffic] {
        groups.sorted { $0.failed > $1.failed }.prefix(RunReport.Evidence.groupsMax).map { group in
            .init {
                $0.region = group.region
                $0.caller = group.caller
                $0.target = group.target
                $0.isRead = group.isRead
                $0.count = group.count
                $0.earlier = group.earlier
                $0.failed = group.failed
                $0.slow = group.slow
                $0.unanswered = group.unanswered
                $0.error = group.error
                $0.failing = group.failing.map(self.makePeriod)
                $0.stuck = group.stuck.map(self.makePeriod)
                $0.longestWait = group.longestWait.map(self.makePeriod)
            }
        }
    }

    public func makePeriod(_ interval: HistoryInterval) -> ReportPeriod {
        let end = self.measures.watchedSpan.until
        return ReportPeriod(
            from: self.reportTime(min(interval.from, end)),
            until: self.reportTime(min(interval.until, end))
        )
    }
}
