import DNSFailover
import History

/// Looks up the faults, the router's events and the states of the copies in a run's report.
final class RunEvidence {
    let report: RunReport
    let observed: RunReport.Evidence

    init(_ report: RunReport) {
        self.report = report
        self.observed = report.evidence ?? RunReport.Evidence()
    }

    /// Returns the evidence for an expectation; nil if the expectation demands harm.
    func evidence(for check: RunReport.Check) -> RunReport.Evidence.UnmetCheck? {
        self.observed.expectations.first { $0.text == check.text }
    }

    func traffic(_ groups: [RunReport.Evidence.Traffic]?, areCalls: Bool = false)
        -> [ReportedTraffic]
    {
        (groups ?? []).map { group in
            ReportedTraffic(
                group: group,
                kind: areCalls ? .call : group.isRead ? .read : .write,
                home: self.report.services.first { $0.name == group.caller }?.region
            )
        }
    }

    /// Whether a fault took a whole region down for some of a period.
    func isDown(_ region: String, during period: ReportPeriod) -> Bool {
        self.report.faults.contains {
            $0.effect?.downRegions.contains(region) == true
                && $0.from ?? .infinity < period.until && period.from < $0.until ?? .infinity
        }
    }

    /// The regions that have a copy of the service behind the router.
    var routedRegions: [String] {
        self.report.services.filter { $0.service == self.report.router?.service }.map(\.region)
    }

    func eventTimes(_ kind: RouteEvent.Kind, in region: String) -> [Seconds] {
        (self.report.router?.events ?? []).filter { $0.kind == kind && $0.region == region }.map(
            \.at
        )
    }

    /// Returns the parts of a period in which the router considered a region unhealthy.
    func unhealthyParts(of period: ReportPeriod, in region: String) -> [ReportPeriod] {
        let ends = self.eventTimes(.healthy, in: region)
        return self.eventTimes(.unhealthy, in: region).map { start in
            period.intersection(.init(from: start, until: ends.first { $0 > start } ?? .infinity))
        }.filter { $0.length > 0 }
    }

    /// Returns the seconds of a period in which a copy was not running.
    func stoppedTime(of copy: String?, during period: ReportPeriod) -> Seconds {
        let states = self.report.services.first { $0.name == copy }?.states ?? []
        let times = states.map(\.at) + [.infinity]
        return states.indices.filter { states[$0].state != .running }.map {
            period.intersection(ReportPeriod(from: times[$0], until: times[$0 + 1])).length
        }.reduce(0, +)
    }
}
