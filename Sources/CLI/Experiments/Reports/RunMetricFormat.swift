import CommandKit
import ExperimentMetrics
import JSON

/// Formats a run's metrics as text and as JSON.
enum RunMetricFormat {
    static func text(_ value: UInt64, _ unit: ExperimentMetric.Unit) -> String {
        switch unit {
        case .time: value == 0 ? "0 s" : DisplayFormat.duration(value)
        case .longTime: DisplayFormat.longDuration(value)
        case .count: "\(value)"
        case .share: self.share(value)
        }
    }

    /// Formats a share, rounding down so that less than 100 % never shows as 100 %.
    private static func share(_ value: UInt64) -> String {
        let hundredths = value / 100
        guard hundredths % 100 > 0 else { return "\(hundredths / 100) %" }
        let rest = "\(hundredths % 100 + 100)".dropFirst()
        return "\(hundredths / 100).\(rest.last == "0" ? rest.dropLast() : rest) %"
    }

    static func text(_ reading: MetricReading, _ unit: ExperimentMetric.Unit) -> String {
        switch reading {
        case .known(let value): self.text(value, unit)
        case .atLeast(let value, _), .never(let value, _): "≥ " + self.text(value, unit)
        case .between(let low, let high, _): self.text(low, unit) + " to " + self.text(high, unit)
        case .unknown: "unknown"
        }
    }

    /// Seconds, counts, or a share of one.
    static func number(_ value: UInt64, _ unit: ExperimentMetric.Unit) -> JSONValue {
        switch unit {
        case .time, .longTime: self.seconds(Int64(clamping: value))
        case .count: .integer(value)
        case .share: self.decimal(Int64(clamping: value), per: 1_000_000)
        }
    }

    static func seconds(_ nanoseconds: Int64) -> JSONValue {
        self.decimal(nanoseconds / 1_000, per: 1_000_000)
    }

    /// Exact, without trailing zeros.
    private static func decimal(_ value: Int64, per scale: Int64) -> JSONValue {
        let (whole, rest) = value.magnitude.quotientAndRemainder(dividingBy: UInt64(scale))
        var digits = String(rest + UInt64(scale)).dropFirst()
        while digits.last == "0" { digits.removeLast() }
        let text = digits.isEmpty ? "\(whole)" : "\(whole).\(digits)"
        return .number(value < 0 && text != "0" ? "-" + text : text)
    }

    static func unitName(_ unit: ExperimentMetric.Unit) -> String {
        switch unit {
        case .time, .longTime: "seconds"
        case .count: "count"
        case .share: "share"
        }
    }
}
