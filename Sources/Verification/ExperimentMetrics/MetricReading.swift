/// A measured value and its certainty.
public enum MetricReading: Equatable, Sendable {
    case known(UInt64)
    /// A lower bound, with the reason why the measurement was unfinished.
    case atLeast(UInt64, String)
    /// The value is within these bounds, and why it is not known more precisely.
    case between(UInt64, UInt64, String)
    /// A recovery that never came, after waiting this long. It exceeds every limit.
    case never(UInt64, String)
    case unknown(String)

    /// The value, or the upper of two bounds.
    public var value: UInt64? {
        switch self {
        case .known(let value), .atLeast(let value, _), .between(_, let value, _),
            .never(let value, _):
            value
        case .unknown: nil
        }
    }

    var lowerBound: UInt64? { if case .between(let low, _, _) = self { low } else { self.value } }

    /// Why the value is not exact; nil if it is.
    public var caveat: String? {
        switch self {
        case .known: nil
        case .atLeast(_, let why), .between(_, _, let why), .never(_, let why), .unknown(let why):
            why
        }
    }

    /// Returns another value that is as certain as this one.
    func replacingValue(_ value: UInt64) -> MetricReading {
        guard self.value != nil else { return self }
        return self.caveat.map { .atLeast(value, $0) } ?? .known(value)
    }
}
