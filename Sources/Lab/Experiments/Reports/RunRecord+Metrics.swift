import ExperimentMetrics
import History
import RunReports

/// The list of all metrics in a report.
extension RunRecord {
    private struct Entry {
        var subject: MetricSelector
        var scope: String?
    }

    var metrics: [RunReport.Metric] { self.entries.map(self.makeMetric) }

    private var entries: [Entry] {
        var entries: [Entry] = []
        // These rows exist only if they have a value, and follow all others.
        let optional: [ExperimentMetric] =
            [.missing, .dropped, .discardedRecords, .wrongAnswers, .repeated, .failedMessages]
            + (self.plan.journey == nil ? [] : [.staleReads])
            + [.unhandledRecords, .deadLetters, .strandedMessages, .unprovided]
        for metric in ExperimentMetric.allCases
        where !([.latency, .alarm] + optional).contains(metric) {
            if ExperimentMetric.loadMetrics.contains(metric), !self.plan.modelsLoad { continue }
            // These are slow to compute.
            if metric.isConsistencyMetric, self.plan.consistency == nil { continue }
            // Most experiments have no such steps, and no cache.
            let isRare = metric.isTableMetric || metric.isCacheMetric
            if isRare, self.measures.measureMetric(MetricSelector(metric)).value == nil {
                continue
            }
            if metric.isFailoverMetric, self.measures.routes == nil { continue }
            entries += Self.entries(of: metric)
        }
        for region in self.measures.names.regions {
            for kind in RequestKind.allCases {
                let isUsed = self.measures.attempts.contains {
                    $0.kind == kind && self.measures.names.regions[Int($0.region)] == region
                }
                guard isUsed else { continue }
                let subject = MetricSelector(.latency, region: region, kind: kind)
                entries.append(Entry(subject: subject, scope: "p99 \(kind.name) \(region)"))
            }
        }
        for name in self.measures.alarms.keys.sorted() {
            var subject = MetricSelector(.alarm)
            subject.alarm = name
            entries.append(Entry(subject: subject, scope: name))
        }
        if self.measures.observation.probe != nil {
            var subject = MetricSelector(.latency)
            subject.isProbeOnly = true
            entries.append(Entry(subject: subject, scope: "p99 probe"))
        }
        if self.measures.isFromRouter(MetricSelector(.latency)) {
            entries.append(Entry(subject: MetricSelector(.latency), scope: "p99 router"))
        }
        let known = optional.filter {
            let value = self.measures.measureMetric(MetricSelector($0)).value
            return value != nil && (value != 0 || $0 != .unprovided)
        }
        return entries + known.flatMap(Self.entries(of:))
    }

    private static func entries(of metric: ExperimentMetric) -> [Entry] {
        metric.units.map { unit in
            let scope =
                metric == .lag ? "p99" : metric.units.count > 1 ? self.scopeLabel(for: unit) : nil
            return Entry(subject: MetricSelector(metric, unit: unit), scope: scope)
        }
    }

    private static func scopeLabel(for unit: ExperimentMetric.Unit) -> String {
        unit == .time ? "by time" : "writes"
    }

    private static func describeProbeMetric(_ metric: ExperimentMetric) -> String {
        switch metric {
        case .rto:
            "recovery time: the longest period in which no more than half of the probe's calls "
                + "succeeded, or the downtime of DynamoDB requests if that is longer"
        case .availability:
            "share of the probe's calls that succeeded, during faults and for 2 s afterwards, "
                + "or the share of DynamoDB work that took effect if that is lower"
        default: "time from the start of a probe's call until its response"
        }
    }

    private static func describeRouterMetric(_ metric: ExperimentMetric) -> String {
        switch metric {
        case .rto: "recovery time: the longest downtime of any route behind the router"
        case .availability:
            "share of the router's calls that succeeded, during faults and for 2 s afterwards"
        default: "time from the start of a call through the router until its response"
        }
    }

    private func makeMetric(_ entry: Entry) -> RunReport.Metric {
        let subject = entry.subject
        let reading = self.measures.measureMetric(subject)
        let isProbe = self.measures.isFromProbe(subject)
        let definition =
            self.measures.isFromRouter(subject)
            ? Self.describeRouterMetric(subject.metric)
            : isProbe ? Self.describeProbeMetric(subject.metric) : subject.metric.definition
        return RunReport.Metric {
            $0.name = subject.metric.rawValue
            $0.scope = entry.scope
            $0.text = RunMetricFormat.format(reading, unit: subject.unit)
            $0.bounds = MetricBounds(reading, unit: subject.unit)
            $0.value = $0.bounds?.value
            $0.unit = MetricUnit(subject.unit)
            $0.why = reading.caveat
            $0.source = reading.value ?? 0 > 0 ? self.describeSource(of: subject) : nil
            $0.definition = definition
        }
    }
}
