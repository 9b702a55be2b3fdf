import ClusterReports
import JSON

/// Metrics in the text format of Prometheus.
struct PrometheusWriter {
    enum Kind: String { case counter, gauge, writeHistogram = "histogram" }

    typealias Labels = [(name: String, value: String)]

    /// Upper bounds of a histogram's buckets, in microseconds.
    private static let bounds: [UInt64] = [
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000,
        1_000_000, 2_500_000, 5_000_000, 10_000_000, 60_000_000,
    ]

    private(set) var text = ""
    private var name = ""

    /// Starts a metric, to which the following samples belong.
    mutating func beginMetric(_ name: String, kind: Kind, help: String) {
        self.name = "atoll_" + name
        self.text += "# HELP \(self.name) \(help)\n# TYPE \(self.name) \(kind.rawValue)\n"
    }

    /// Writes a sample, or nothing if the value is not a number and therefore unknown.
    mutating func writeSample(_ labels: Labels, value: JSONValue?, suffix: String = "") {
        guard let number = value?.numberText else { return }
        let pairs = labels.map { "\($0.name)=\"\(Self.escapeLabelValue($0.value))\"" }
        let list = pairs.isEmpty ? "" : "{\(pairs.joined(separator: ","))}"
        self.text += "\(self.name)\(suffix)\(list) \(number)\n"
    }

    mutating func writeSample(_ labels: Labels, count: UInt64, suffix: String = "") {
        self.writeSample(labels, value: .integer(count), suffix: suffix)
    }

    /// Writes a histogram in seconds; a value within 1% of a bound may fall into the adjacent
    /// bucket.
    mutating func writeHistogram(_ labels: Labels, durations: DurationStats) {
        var rest = durations.histogram.nonEmptyBuckets[...]
        var below: UInt64 = 0
        for bound in Self.bounds {
            while let first = rest.first, first.value <= bound * 1_000 {
                below += rest.removeFirst().count
            }
            let seconds = JSONValue.decimal(bound, places: 6).numberText ?? ""
            self.writeSample(labels + [("le", seconds)], count: below, suffix: "_bucket")
        }
        self.writeSample(labels + [("le", "+Inf")], count: durations.tally.count, suffix: "_bucket")
        self.writeSample(labels, value: .decimal(durations.tally.sum, places: 9), suffix: "_sum")
        self.writeSample(labels, count: durations.tally.count, suffix: "_count")
    }

    private static func escapeLabelValue(_ text: String) -> String {
        guard text.utf8.contains(where: { [0x22, 0x5C, 0x0A].contains($0) }) else { return text }
        return text.unicodeScalars.map {
            ["\"": "\\\"", "\\": "\\\\", "\n": "\\n"][$0] ?? String($0)
        }
        .joined()
    }
}
