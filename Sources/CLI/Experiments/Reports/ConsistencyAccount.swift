import CommandKit
import ExperimentMetrics
import History
import JSON

/// What one kind of table gave its clients, and what it cost them: a column of ``SideBySide``.
struct ConsistencyAccount {
    private let report: ReportBuilder
    private let measures: Measures
    private let oldReads: [OldRead]

    /// Of each region, for a picture.
    private static let momentsMax = 1_000

    init(_ report: ReportBuilder) {
        self.report = report
        self.measures = report.measures
        self.oldReads = report.measures.oldReads()
    }

    var json: JSONValue {
        let isStrong = self.report.plan.isStrong
        return [
            "kind": .string((isStrong ? Consistency.strong : .eventual).rawValue),
            "witness": isStrong ? self.report.plan.witness.map { .string($0) } ?? .null : .null,
            "rows": .array(self.promises + self.prices),
            "example": self.example,
            "regions": .array(self.asked.map(self.region)),
        ]
    }

    /// The regions that had clients.
    private var asked: [RegionRank] { Set(self.measures.attempts.map(\.region)).sorted() }

    private func name(_ region: RegionRank) -> String {
        self.measures.names.display(region: region)
    }

    // MARK: Rows

    private enum Tone: String { case plain, good, bad, unknown }

    private func row(_ label: String, _ text: String, _ tone: Tone) -> JSONValue {
        ["label": .string(label), "text": .string(text), "tone": .string(tone.rawValue)]
    }

    private var promises: [JSONValue] {
        let linearizable: (String, Tone) =
            switch self.measures.reading(of: Subject(.anomalies)).value {
            case nil: ("undecided", .unknown)
            case 0: ("yes", .good)
            case let count?: ("no: " + Figures.count(Int(count), "item"), .bad)
            }
        return [
            self.row("linearizable across regions", linearizable.0, linearizable.1),
            self.harm(
                "strong reads that missed a write",
                .oldReads,
                of: self.measures.strongReadCount
            ),
            self.harm("acknowledged writes lost", .lost),
            self.harm("conflicts that no client was told of", .conflicts),
            self.harm("writes refused for a conflict", .refusedWrites, .plain),
        ]
    }

    private func harm(_ label: String, _ figure: Figure, of total: Int? = nil, _ tone: Tone = .bad)
        -> JSONValue
    {
        let reading = self.measures.reading(of: Subject(figure))
        let text = FigureText.text(reading, .count)
        guard let count = reading.value else { return self.row(label, text, .unknown) }
        let none: Tone = reading == .known(0) ? .good : .unknown
        return self.row(label, text + (total.map { " of \($0)" } ?? ""), count > 0 ? tone : none)
    }

    private var prices: [JSONValue] {
        let read = self.measures.strongReadCount > 0 ? "strong read" : "read"
        let latencies = [(false, "write"), (true, read)].flatMap { isRead, word in
            self.asked.map {
                self.row(
                    "\(word) in \(self.name($0)), p50",
                    self.usual(ofReads: isRead, in: $0),
                    .plain
                )
            }
        }
        guard !self.measures.outages.isEmpty else { return latencies }
        return latencies
            + self.asked.map { region in
                let subject = Subject(.unavailable, region: self.name(region))
                let reading = self.measures.reading(of: subject)
                let tone: Tone = reading.value.map { $0 == 0 ? .good : .bad } ?? .unknown
                let label = "without service in \(self.name(region))"
                return self.row(label, FigureText.text(reading, .time), tone)
            }
    }

    private func usual(ofReads isRead: Bool, in region: RegionRank) -> String {
        FigureText.text(self.measures.usualLatency(ofReads: isRead, in: region), .time)
    }

    // MARK: For the picture

    private func region(_ region: RegionRank) -> JSONValue {
        let moments = self.oldReads.filter { $0.reader == region }.map(\.read.from)
        let every = moments.count / Self.momentsMax + 1
        return [
            "region": .string(self.name(region)),
            "write": .string(self.usual(ofReads: false, in: region)),
            "read": .string(self.usual(ofReads: true, in: region)),
            "oldReads": .array(
                stride(from: 0, to: moments.count, by: every).map { self.report.time(moments[$0]) }
            ),
        ]
    }

    /// The read that came latest after its write; where there is one, while nothing was broken.
    private var example: JSONValue {
        let across = self.oldReads.filter { $0.writer != $0.reader }
        let calm = across.filter { self.measures.isCalm(Span($0.write.from, $0.read.until)) }
        guard let old = (calm.isEmpty ? across : calm).max(by: { $0.gap < $1.gap }) else {
            return .null
        }
        return [
            "key": .string(old.key), "at": self.report.time(old.write.until),
            "writer": .string(self.name(old.writer)), "reader": .string(self.name(old.reader)),
            "write": .string(Figures.duration(old.write.length)),
            "read": .string(Figures.duration(old.read.length)),
            "gap": .string(Figures.duration(old.gap)), "isCalm": .bool(!calm.isEmpty),
        ]
    }
}
