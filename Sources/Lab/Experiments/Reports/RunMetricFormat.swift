import CommandKit
import ExperimentMetrics
import RunReports

/// Formats a run's metrics as text, and converts them to the units of reports.
enum RunMetricFormat {
    static func format(_ value: UInt64, unit: ExperimentMetric.Unit) -> String {
        switch unit {
        case .time: value == 0 ? "0 s" : DisplayFormat.duration(value)
        case .longTime: DisplayFormat.longDuration(value)
        case .count: "\(value)"
        case .ratio: MetricUnit.ratio.format(MetricUnit.ratio.number(value))
        // Rounding down keeps less than 100 % from showing as 100 %.
        case .share:
            DisplayFormat.percent(
                Double(value),
                of: 1e6,
                decimals: 2,
                rounding: .down,
                inSentence: true
            )
        }
    }

    static func format(_ reading: MetricReading, unit: ExperimentMetric.Unit) -> String {
        switch reading {
        case .known(let value): self.format(value, unit: unit)
        case .atLeast(let value, _), .never(let value, _): "≥ " + self.format(value, unit: unit)
        case .between(let low, let high, _):
            self.format(low, unit: unit) + " to " + self.format(high, unit: unit)
        case .unknown: "unknown"
        }
    }

    /// Returns seconds, a count, or a share of one.
    static func number(_ value: UInt64, unit: ExperimentMetric.Unit) -> Double {
        MetricUnit(unit).number(value)
    }

    /// Converts a duration, with the precision of one microsecond.
    static func seconds(_ nanoseconds: UInt64) -> Seconds { MetricUnit.seconds.number(nanoseconds) }
}

extension RunReport.Cell {
    init(_ reading: MetricReading, unit: ExperimentMetric.Unit) {
        self.init()
        self.text = RunMetricFormat.format(reading, unit: unit)
        self.value = reading.value.map { RunMetricFormat.number($0, unit: unit) }
        self.bounds = MetricBounds(reading, unit: unit)
    }
}
