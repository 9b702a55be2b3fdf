import CommandKit
import ExperimentMetrics
import History
import JSON

/// The guarantees and costs of one consistency mode: a column of ``ConsistencyComparison``.
struct ConsistencyModeSummary {
    private let report: ReportBuilder
    private let measures: RunMeasurements
    private let staleReads: [StaleStrongRead]

    /// The maximum number of stale reads charted per region.
    private static let pointsMax = 1_000

    init(_ report: ReportBuilder) {
        self.report = report
        self.measures = report.measures
        self.staleReads = report.measures.staleStrongReads()
    }

    var json: JSONValue {
        let isStrong = self.report.plan.isStrong
        return [
            "kind": .string((isStrong ? Consistency.strong : .eventual).rawValue),
            "witness": isStrong ? self.report.plan.witness.map { .string($0) } ?? .null : .null,
            "rows": .array(self.guaranteeRows + self.costRows),
            "example": self.example,
            "regions": .array(self.regionsWithClients.map(self.region)),
        ]
    }

    private var regionsWithClients: [RegionRank] { Set(self.measures.attempts.map(\.region)).sorted() }

    private func name(_ region: RegionRank) -> String {
        self.measures.names.display(region: region)
    }

    // MARK: Rows

    private enum Tone: String { case plain, good, bad, unknown }

    private func row(_ label: String, _ text: String, _ tone: Tone) -> JSONValue {
        ["label": .string(label), "text": .string(text), "tone": .string(tone.rawValue)]
    }

    private var guaranteeRows: [JSONValue] {
        let linearizable: (String, Tone) =
            switch self.measures.reading(of: MetricSelector(.anomalies)).value {
            case nil: ("undecided", .unknown)
            case 0: ("yes", .good)
            case let count?: ("no: " + DisplayFormat.count(Int(count), "item"), .bad)
            }
        return [
            self.row("linearizable across regions", linearizable.0, linearizable.1),
            self.anomalyRow(
                "strong reads that missed a write",
                .staleStrongReads,
                of: self.measures.strongReadCount
            ),
            self.anomalyRow("acknowledged writes lost", .lost),
            self.anomalyRow("conflicts that no client was told of", .conflicts),
            self.anomalyRow("writes refused for a conflict", .rejectedWrites, .plain),
        ]
    }

    private func anomalyRow(_ label: String, _ metric: ExperimentMetric, of total: Int? = nil, _ tone: Tone = .bad)
        -> JSONValue
    {
        let reading = self.measures.reading(of: MetricSelector(metric))
        let text = RunMetricFormat.text(reading, .count)
        guard let count = reading.value else { return self.row(label, text, .unknown) }
        let none: Tone = reading == .known(0) ? .good : .unknown
        return self.row(label, text + (total.map { " of \($0)" } ?? ""), count > 0 ? tone : none)
    }

    private var costRows: [JSONValue] {
        let read = self.measures.strongReadCount > 0 ? "strong read" : "read"
        let latencies = [(false, "write"), (true, read)].flatMap { isRead, word in
            self.regionsWithClients.map {
                self.row(
                    "\(word) in \(self.name($0)), p50",
                    self.medianLatency(ofReads: isRead, in: $0),
                    .plain
                )
            }
        }
        guard !self.measures.outages.isEmpty else { return latencies }
        return latencies
            + self.regionsWithClients.map { region in
                let subject = MetricSelector(.unavailable, region: self.name(region))
                let reading = self.measures.reading(of: subject)
                let tone: Tone = reading.value.map { $0 == 0 ? .good : .bad } ?? .unknown
                let label = "without service in \(self.name(region))"
                return self.row(label, RunMetricFormat.text(reading, .time), tone)
            }
    }

    private func medianLatency(ofReads isRead: Bool, in region: RegionRank) -> String {
        RunMetricFormat.text(self.measures.baselineLatency(ofReads: isRead, in: region), .time)
    }

    // MARK: Chart data

    private func region(_ region: RegionRank) -> JSONValue {
        let times = self.staleReads.filter { $0.reader == region }.map(\.read.from)
        let every = times.count / Self.pointsMax + 1
        return [
            "region": .string(self.name(region)),
            "write": .string(self.medianLatency(ofReads: false, in: region)),
            "read": .string(self.medianLatency(ofReads: true, in: region)),
            "oldReads": .array(
                stride(from: 0, to: times.count, by: every).map { self.report.time(times[$0]) }
            ),
        ]
    }

    /// The stale read with the longest gap after its write, preferably from a time without faults.
    private var example: JSONValue {
        let across = self.staleReads.filter { $0.writer != $0.reader }
        let calm = across.filter { self.measures.isFaultFree(Span($0.write.from, $0.read.until)) }
        guard let old = (calm.isEmpty ? across : calm).max(by: { $0.gap < $1.gap }) else {
            return .null
        }
        return [
            "key": .string(old.key), "at": self.report.time(old.write.until),
            "writer": .string(self.name(old.writer)), "reader": .string(self.name(old.reader)),
            "write": .string(DisplayFormat.duration(old.write.length)),
            "read": .string(DisplayFormat.duration(old.read.length)),
            "gap": .string(DisplayFormat.duration(old.gap)), "isCalm": .bool(!calm.isEmpty),
        ]
    }
}
