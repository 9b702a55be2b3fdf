import CommandKit
import ExperimentMetrics
import History
import RunReports

/// The guarantees and costs of the consistency mode that a run chose.
extension RunRecord {
    private typealias Row = RunReport.Consistency.Row

    /// The maximum number of stale reads charted per region.
    private static let pointsMax = 1_000

    var consistency: RunReport.Consistency? {
        guard self.plan.consistency != nil else { return nil }
        let staleReads = self.measures.staleStrongReads()
        let latencies = self.regionsWithClients.compactMap {
            MetricBounds(self.measures.baselineLatency(ofReads: false, in: $0), unit: .time)
        }
        return RunReport.Consistency {
            $0.kind = (self.plan.isStrong ? TableConsistencyMode.strong : .eventual).rawValue
            $0.witness = self.plan.isStrong ? self.plan.witness : nil
            $0.rows = self.guaranteeRows + self.costRows
            $0.example = self.chooseExample(among: staleReads)
            $0.regions = self.regionsWithClients.map {
                self.makeChart(of: $0, staleReads: staleReads)
            }
            $0.writeLatency = latencies.reduce(latencies.first) { $0?.maximum(with: $1) }
        }
    }

    private var regionsWithClients: [RegionRank] {
        Set(self.measures.attempts.map(\.region)).sorted()
    }

    private func regionName(_ region: RegionRank) -> String {
        self.measures.names.displayName(region: region)
    }

    // MARK: Rows

    private var guaranteeRows: [Row] {
        let linearizable: (String, Row.Tone) =
            switch self.measures.measureMetric(MetricSelector(.anomalies)).value {
            case nil: ("undecided", .unknown)
            case 0: ("yes", .good)
            case let count?: ("no: " + DisplayFormat.pluralize(Int(count), "item"), .bad)
            }
        return [
            Row(
                "linearizable across regions",
                text: linearizable.0,
                tone: linearizable.1
            ),
            self.makeAnomalyRow(
                "strong reads that missed a write",
                metric: .staleStrongReads,
                of: self.measures.strongReadCount
            ),
            self.makeAnomalyRow("acknowledged writes lost", metric: .lost),
            self.makeAnomalyRow(
                "conflicts that no client was told of",
                title: "conflicts resolved without an error",
                metric: .conflicts
            ),
            self.makeAnomalyRow(
                "writes refused for a conflict",
                title: "writes rejected because of a conflict",
                metric: .rejectedWrites,
                tone: .plain
            ),
        ]
    }

    private func makeAnomalyRow(
        _ label: String,
        title: String? = nil,
        metric: ExperimentMetric,
        of total: Int? = nil,
        tone: Row.Tone = .bad
    ) -> Row {
        let reading = self.measures.measureMetric(MetricSelector(metric))
        let text = RunMetricFormat.format(reading, unit: .count)
        guard let count = reading.value else {
            return Row(label, title: title, text: text, tone: .unknown)
        }
        let none: Row.Tone = reading == .known(0) ? .good : .unknown
        return Row(
            label,
            title: title,
            text: text + (total.map { " of \($0)" } ?? ""),
            tone: count > 0 ? tone : none
        )
    }

    private var costRows: [Row] {
        let read = self.measures.strongReadCount > 0 ? "strong read" : "read"
        let latencies = [(false, "write"), (true, read)].flatMap { isRead, word in
            self.regionsWithClients.map {
                Row(
                    "\(word) in \(self.regionName($0)), p50",
                    text: self.medianLatency(ofReads: isRead, in: $0),
                    tone: .plain
                )
            }
        }
        guard !self.measures.outages.isEmpty else { return latencies }
        return latencies
            + self.regionsWithClients.map { region in
                let subject = MetricSelector(.unavailable, region: self.regionName(region))
                let reading = self.measures.measureMetric(subject)
                let tone: Row.Tone = reading.value.map { $0 == 0 ? .good : .bad } ?? .unknown
                let title = "downtime in \(self.regionName(region))"
                let label = "without service in \(self.regionName(region))"
                return Row(
                    label,
                    title: title,
                    text: RunMetricFormat.format(reading, unit: .time),
                    tone: tone
                )
            }
    }

    private func medianLatency(ofReads isRead: Bool, in region: RegionRank) -> String {
        RunMetricFormat.format(
            self.measures.baselineLatency(ofReads: isRead, in: region),
            unit: .time
        )
    }

    // MARK: Chart data

    private func makeChart(of region: RegionRank, staleReads: [StaleStrongRead])
        -> RunReport.Consistency.Region
    {
        let times = staleReads.filter { $0.reader == region }.map(\.read.from)
        let every = times.count / Self.pointsMax + 1
        return .init {
            $0.region = self.regionName(region)
            $0.write = self.medianLatency(ofReads: false, in: region)
            $0.read = self.medianLatency(ofReads: true, in: region)
            $0.oldReads = stride(from: 0, to: times.count, by: every).map {
                self.reportTime(times[$0])
            }
        }
    }

    /// Returns the read with the longest gap after its write, preferably one without a fault.
    private func chooseExample(among reads: [StaleStrongRead]) -> RunReport.Consistency.StaleRead? {
        let across = reads.filter { $0.writer != $0.reader }
        let calm = across.filter {
            self.measures.isFaultFree(HistoryInterval($0.write.from, $0.read.until))
        }
        guard let stale = (calm.isEmpty ? across : calm).max(by: { $0.gap < $1.gap }) else {
            return nil
        }
        return .init {
            $0.key = stale.key
            $0.at = self.reportTime(stale.write.until)
            $0.writer = self.regionName(stale.writer)
            $0.reader = self.regionName(stale.reader)
            $0.write = DisplayFormat.duration(stale.write.length)
            $0.read = DisplayFormat.duration(stale.read.length)
            $0.gap = DisplayFormat.duration(stale.gap)
            $0.isCalm = !calm.isEmpty
        }
    }
}
