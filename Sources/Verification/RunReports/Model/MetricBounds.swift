public import ExperimentMetrics
import JSON

/// The bounds of a measured value, which are equal if it is exact.
public struct MetricBounds: Equatable, Sendable {
    public let unit: MetricUnit
    public let low: Double
    /// The upper bound; nil if the measurement was unfinished.
    public let high: Double?
    /// Whether this is the time of a recovery that never came.
    public let isNever: Bool

    public static let valueMax = 1e12

    public init(unit: MetricUnit, low: Double, high: Double?, isNever: Bool = false) {
        self.unit = unit
        self.low = low
        self.high = high
        self.isNever = isNever
    }

    var isValid: Bool {
        let high = self.high ?? self.low
        return 0 <= self.low && self.low <= high
            && high <= (self.unit == .share ? 1 : Self.valueMax)
    }

    /// The worse of the known bounds, as in a run's report.
    public var value: Double { self.unit == .share ? self.low : self.high ?? self.low }

    /// Whether the bounds differ by enough for ``text`` to show both.
    public var isShownAsRange: Bool {
        self.unit.format(self.low) != self.unit.format(self.high ?? self.low)
    }

    public var text: String {
        if self.isNever { return "never" }
        let low = self.unit.format(self.low)
        guard let high = self.high.map(self.unit.format) else { return "≥ " + low }
        if low == high { return low }
        let suffix = high.drop { $0 != " " }
        let isShared = self.low == 0 || low.hasSuffix(String(suffix))
        return "\(isShared ? low.prefix { $0 != " " } : low[...])–\(high)"
    }

    /// Returns the bounds of the larger of two values.
    public func maximum(with other: MetricBounds) -> MetricBounds {
        MetricBounds(
            unit: self.unit,
            low: max(self.low, other.low),
            high: self.high.flatMap { high in other.high.map { max(high, $0) } },
            isNever: self.isNever || other.isNever
        )
    }

    /// Returns the bounds of the smaller of two values.
    func minimum(with other: MetricBounds) -> MetricBounds {
        MetricBounds(
            unit: self.unit,
            low: min(self.low, other.low),
            high: [self.high, other.high].compactMap { $0 }.min(),
            isNever: self.isNever && other.isNever
        )
    }
}

extension MetricBounds {
    /// Returns nil if the value is unknown.
    public init?(_ reading: MetricReading, unit: ExperimentMetric.Unit) {
        let reported = MetricUnit(unit)
        let number = reported.number
        switch reading {
        case .known(let value): self.init(unit: reported, low: number(value), high: number(value))
        case .between(let low, let high, _):
            self.init(unit: reported, low: number(low), high: number(high))
        case .atLeast(let low, _): self.init(unit: reported, low: number(low), high: nil)
        case .never(let low, _):
            self.init(unit: reported, low: number(low), high: nil, isNever: true)
        case .unknown: return nil
        }
    }
}

extension MetricBounds: Codable {
    private enum CodingKeys: String, CodingKey {
        case unit
        case low = "min"
        case high = "max"
        case isNever = "never"
    }

    public init(from decoder: any Decoder) throws {
        let members = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            unit: try members.decode(MetricUnit.self, forKey: .unit),
            low: try members.decode(Double.self, forKey: .low),
            high: try members.decode(Double?.self, forKey: .high),
            isNever: try members.decode(Bool.self, forKey: .isNever)
        )
        guard self.isValid else { throw JSONDecodingError("is not a valid range") }
    }
}
