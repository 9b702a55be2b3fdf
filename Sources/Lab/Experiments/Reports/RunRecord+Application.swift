import DNSFailover
import ExperimentMetrics
import History
import Primitives
import RunReports
import Services

/// The parts of a report that describe the services, the router, the probe and the audit.
extension RunRecord {
    func addApplication(to report: inout RunReport, timeline: ExperimentTimeline) {
        report.services = self.events.services.map { .init($0, reportTime: self.reportTime) }
        report.router = self.measures.observation.routedCalls.map {
            self.makeRouter($0, timeline: timeline)
        }
        report.probe = self.plan.probe.map(self.makeProbe)
        report.journeys = self.events.journeys
        report.outside = self.outsideServices
        report.addMessages(self.events.observation.messages)
        report.verify = self.events.verify.map { audit in
            RunReport.Audit {
                $0.command = audit.command
                $0.result = RunVerdict(audit.result)
                $0.text = audit.text
                $0.lastOutput = audit.lastOutput
                $0.log = audit.logPath
            }
        }
        if let routes = report.router?.routes, !routes.isEmpty {
            report.failedCalls = routes.map(\.failed).reduce(0, +)
        } else if let calls = self.measures.observation.probe {
            report.failedCalls = calls.isEmpty ? nil : calls.count { $0.outcome != .succeeded }
        } else if !self.measures.attempts.isEmpty {
            report.failedCalls = self.measures.attempts.count { !$0.isGood }
        }
    }

    private func makeProbe(_ settings: ProbeSettings) -> RunReport.Probe {
        let failures = self.events.probeFailures.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        var probe = RunReport.Probe()
        probe.target = settings.text
        probe.rate = Int(settings.callsPerSecond)
        probe.timeout = RunMetricFormat.seconds(settings.timeout)
        probe.calls = self.measures.observation.probe?.count ?? 0
        probe.failures = failures.map { cause, count in
            .init {
                $0.cause = cause
                $0.count = count
            }
        }
        return probe
    }

    private func makeRouter(_ log: RoutedCallLog, timeline: ExperimentTimeline) -> RunReport.Router
    {
        var router = RunReport.Router()
        router.service = log.service
        router.regions = self.countByRegion(log.calls, timeline: timeline)
        router.fullSince = log.fullSince.map(self.reportTime)
        router.events = self.events.routerEvents.map { event in
            .init {
                $0.at = self.reportTime(event.at.nanoseconds)
                $0.kind = event.kind
                $0.region = event.region
            }
        }
        router.routes = self.measures.routeSummaries.map { route in
            .init {
                $0.route = route.route
                $0.isProbe = route.isProbe
                $0.calls = route.calls
                $0.failed = route.failed
                $0.rto = RunReport.Cell(route.rto, unit: .time)
                $0.availability = RunReport.Cell(route.availability, unit: .share)
                $0.p50 = RunReport.Cell(route.medianLatency, unit: .time)
                $0.p99 = RunReport.Cell(route.latency99, unit: .time)
            }
        }
        return router
    }

    private func countByRegion(_ calls: [RoutedCall], timeline: ExperimentTimeline) -> [RunReport
        .Router.RegionCalls]
    {
        let origin = self.events.firstRequest ?? timeline.start
        return self.measures.names.regions.map { region in
            var counts = RunReport.Router.RegionCalls()
            counts.region = region
            counts.timeline = Array(repeating: 0, count: timeline.routed?.served.count ?? 0)
            for call in calls where call.region == region {
                if call.span.from >= origin { counts.calls += 1 }
                // The timeline may cover less time than the calls.
                guard call.span.from >= timeline.start else { continue }
                let bin = Int((call.span.from - timeline.start) / max(1, timeline.step))
                if bin < counts.timeline.count { counts.timeline[bin] += 1 }
            }
            return counts
        }
    }
}

extension RunReport.ServiceCopy {
    init(_ outcome: ServiceCopyOutcome, reportTime: (Nanoseconds) -> Seconds) {
        self.init()
        self.name = outcome.name
        self.service = outcome.service
        self.region = outcome.region
        self.states = outcome.changes.map { change in
            .init {
                $0.at = reportTime(change.at)
                $0.state = change.state
            }
        }
        self.exits = outcome.exits.map { exit in
            .init {
                $0.at = reportTime(exit.at)
                $0.text = exit.text
                $0.lastOutput = exit.lastOutput
            }
        }
        self.exitCount = outcome.exitCount
        self.mayExit = outcome.mayExit
        self.restarts = outcome.restarts
        self.log = outcome.logPath
        self.lastOutput = outcome.lastOutput
    }
}
