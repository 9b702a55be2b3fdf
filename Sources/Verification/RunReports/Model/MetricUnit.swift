public import ExperimentMetrics

/// The unit of a metric; a higher share is better, and for the other units lower is better.
public enum MetricUnit: String, ReportEnum {
    case seconds, count, share, ratio

    public init(_ unit: ExperimentMetric.Unit) {
        switch unit {
        case .time, .longTime: self = .seconds
        case .count: self = .count
        case .share: self = .share
        case .ratio: self = .ratio
        }
    }

    /// Converts a meter's value to seconds (to the microsecond), a count, a share or a ratio.
    public func number(_ value: UInt64) -> Double {
        switch self {
        case .seconds: Double(value / 1_000) / 1e6
        case .count: Double(value)
        case .share: Double(value) / 1e6
        case .ratio: Double(value) / 1e3
        }
    }

    /// Formats a value; a share is rounded down, so that only a full one shows as 100 %.
    public func format(_ value: Double) -> String {
        let tenths = { (count: Double) in "\(Int(count) / 10).\(Int(count) % 10)" }
        switch self {
        case .count: return "\(Int(value))"
        case .share: return value >= 1 ? "100 %" : tenths(value * 1_000 + 1e-6) + " %"
        case .ratio: return tenths(value * 10 + 0.5)
        case .seconds:
            if value == 0 { return "0 s" }
            if value < 0.01 { return tenths(max(1, value * 10_000 + 0.5)) + " ms" }
            return value < 0.9995
                ? "\(Int(value * 1_000 + 0.5)) ms" : tenths(value * 10 + 0.5) + " s"
        }
    }

}
