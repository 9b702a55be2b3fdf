import ExperimentMetrics
import History
import JSON

/// All figures of a run, each beside that of the run before.
struct FigureList {
    let measures: Measures
    /// The report of the run before.
    let previous: JSONValue?
    /// Judging a history across regions takes its time, and is for those who ask.
    let hasConsistency: Bool

    private struct Entry {
        var subject: Subject
        var scope: String?
    }

    /// These rows come last so that programs find the other rows at their released positions.
    private static let last: [Figure] = [.rpo, .rto, .degraded, .errorWindow]

    var rows: [JSONValue] { self.entries.map(self.row) }

    private var entries: [Entry] {
        var entries: [Entry] = []
        for figure in Figure.allCases where !([.latency, .alarm] + Self.last).contains(figure) {
            if figure.isOfConsistency, !self.hasConsistency { continue }
            // Most experiments have no such steps, and no cache.
            let isRare = figure.isOfTables || figure.isOfCaches
            if isRare, self.measures.reading(of: Subject(figure)).value == nil {
                continue
            }
            if figure.isOfFailover, self.measures.routes == nil { continue }
            entries += Self.entries(of: figure)
        }
        for region in self.measures.names.regions {
            for kind in RequestKind.allCases {
                let isUsed = self.measures.attempts.contains {
                    $0.kind == kind && self.measures.names.regions[Int($0.region)] == region
                }
                guard isUsed else { continue }
                let subject = Subject(.latency, region: region, kind: kind)
                entries.append(Entry(subject: subject, scope: "p99 \(kind.name) \(region)"))
            }
        }
        for name in self.measures.alarms.keys.sorted() {
            var subject = Subject(.alarm)
            subject.alarm = name
            entries.append(Entry(subject: subject, scope: name))
        }
        entries += Self.last.flatMap(Self.entries(of:))
        guard self.measures.observation.probe != nil else { return entries }
        return entries + [Entry(subject: Subject(.latency), scope: "p99 probe")]
    }

    private static func entries(of figure: Figure) -> [Entry] {
        figure.units.map { unit in
            let scope = figure == .lag ? "p99" : figure.units.count > 1 ? self.name(unit) : nil
            return Entry(subject: Subject(figure, unit: unit), scope: scope)
        }
    }

    private static func name(_ unit: Figure.Unit) -> String { unit == .time ? "by time" : "writes" }

    private static func probeDefinition(_ figure: Figure) -> String {
        switch figure {
        case .rto:
            "recovery time: the longest period in which no more than half of the probe's calls "
                + "succeeded"
        case .availability:
            "share of the probe's calls that succeeded, during faults and for 2 s afterwards"
        default: "time from the start of a probe's call until its response"
        }
    }

    private func row(_ entry: Entry) -> JSONValue {
        let subject = entry.subject
        let reading = self.measures.reading(of: subject)
        let name: JSONValue = .string(subject.figure.rawValue)
        let scope: JSONValue = entry.scope.map { .string($0) } ?? .null
        let former = self.previous?.list("figures").first {
            $0["name"] == name && $0["scope"] == scope
        }
        let isProbe = self.measures.isFromProbe(subject)
        let definition = isProbe ? Self.probeDefinition(subject.figure) : subject.figure.definition
        return [
            "name": name, "scope": scope, "text": .string(FigureText.text(reading, subject.unit)),
            "value": reading.value.map { FigureText.number($0, subject.unit) } ?? .null,
            "unit": .string(FigureText.word(subject.unit)),
            "why": reading.caveat.map { .string($0) } ?? .null,
            "definition": .string(definition), "previous": former?["text"] ?? .null,
            "previousValue": former?["value"] ?? .null,
        ]
    }
}
