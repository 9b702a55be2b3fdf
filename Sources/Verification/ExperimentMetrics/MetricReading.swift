/// A measured value and its certainty.
///
/// A reading states which values the evidence leaves possible. A limit passes only if all of them
/// meet it, and fails only if none does.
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

    /// Traps unless the bounds are in order and the value is in the range of its unit.
    func checkInvariants(unit: ExperimentMetric.Unit) {
        guard let low = self.lowerBound, let high = self.value else { return }
        precondition(low <= high, "a lower bound is at most the upper")
        precondition(unit != .share || high <= 1_000_000, "a share is at most a million parts")
    }

    /// Returns another value that is as certain as this one.
    func replacingValue(_ value: UInt64) -> MetricReading {
        guard self.value != nil else { return self }
        return self.caveat.map { .atLeast(value, $0) } ?? .known(value)
    }
}
