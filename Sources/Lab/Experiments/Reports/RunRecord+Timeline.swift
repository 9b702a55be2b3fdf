import ExperimentMetrics
import History
import RunReports

/// The parts of a report that divide the run by time.
extension RunRecord {
    func addTimeline(
        _ timeline: ExperimentTimeline,
        phases: [ExperimentPhase],
        to report: inout RunReport
    ) {
        report.timeline = self.makeTimeline(timeline)
        report.phases = phases.map(self.makePhase)
        report.downtime = self.downtime
        for (rank, region) in self.measures.names.regions.enumerated() {
            report.windows += self.measures.downtimePeriods(in: UInt8(rank)).map { span in
                RunReport.RegionDowntime {
                    $0.region = region
                    $0.from = self.reportTime(span.from)
                    $0.until = self.reportTime(span.until)
                }
            }
        }
    }

    private func makeTimeline(_ measured: ExperimentTimeline) -> RunReport.Timeline {
        var timeline = RunReport.Timeline()
        timeline.start = self.reportTime(measured.start)
        timeline.step = RunMetricFormat.seconds(measured.step)
        timeline.traffic = measured.traffic.map(Self.makeSeries)
        timeline.probe = measured.probe.map(Self.makeSeries)
        timeline.routed = measured.routed.map(Self.makeSeries)
        timeline.behind = measured.backlogs.map { link in
            RunReport.BacklogSeries {
                $0.from = link.from
                $0.to = link.to
                $0.age = link.age.map(RunMetricFormat.seconds)
                $0.changes = link.count
            }
        }
        timeline.caches = measured.caches.map { cache in
            RunReport.CacheSeries {
                $0.region = cache.region
                $0.hits = cache.hits
                $0.stale = cache.stale
                $0.staleness = cache.staleness.map { $0.map(RunMetricFormat.seconds) }
            }
        }
        return timeline
    }

    private static func makeSeries(_ traffic: ExperimentTimeline.TrafficSeries)
        -> RunReport.TrafficSeries
    {
        RunReport.TrafficSeries {
            $0.region = traffic.region
            $0.succeeded = traffic.served
            $0.failed = traffic.failed
            $0.unanswered = traffic.noResponse
            $0.p99 = traffic.latency99.map { $0.map(RunMetricFormat.seconds) }
        }
    }

    private func makePhase(_ phase: ExperimentPhase) -> RunReport.Phase {
        let rto = self.measures.measureMetric(MetricSelector(.rto))
        let isExact = rto.caveat == nil || phase.name == .before
        let downtime: MetricReading =
            isExact ? .known(phase.downtime) : .atLeast(phase.downtime, "")
        return RunReport.Phase {
            $0.name = phase.name
            $0.from = self.reportTime(phase.span.from)
            $0.until = self.reportTime(phase.span.until)
            $0.requests = phase.requests
            $0.failed = phase.failed
            $0.downtime = RunReport.Cell(rto.value == nil ? rto : downtime, unit: .time)
            $0.p50 = RunReport.Cell(phase.medianLatency, unit: .time)
            $0.p99 = RunReport.Cell(phase.latency99, unit: .time)
            $0.lost = RunReport.Cell(phase.lost, unit: .count)
            $0.conflicts = RunReport.Cell(phase.conflicts, unit: .count)
        }
    }

    /// The longest periods of downtime, in the order of their starts.
    private var downtime: [RunReport.DowntimePeriod] {
        let periods = self.measures.measureDowntimes().flatMap { downtime in
            downtime.periods.map { (downtime: downtime, span: $0) }
        }
        let longest = periods.sorted { $0.span.length > $1.span.length }.prefix(Self.listedMax)
        return longest.sorted { $0.span.from < $1.span.from }.map { downtime, span in
            RunReport.DowntimePeriod {
                $0.of = downtime.source.rawValue
                $0.route = downtime.route
                $0.table = downtime.table
                $0.from = self.reportTime(span.from)
                $0.until = self.reportTime(span.until)
            }
        }
    }
}
