public import ControlAPI

/// A number that is exact, known only by a bound, or unknown.
///
/// Unknown is not zero: it is null in JSON and a dash in text.
public enum ExactOrBoundedValue: Equatable, Sendable {
    case exact(UInt64)
    case atLeast(UInt64)
    case atMost(UInt64)
    case unknown

    /// The number, if it is known for certain.
    public var exact: UInt64? {
        if case .exact(let value) = self { value } else { nil }
    }

    public var lowerBound: UInt64? {
        switch self {
        case .exact(let value), .atLeast(let value): value
        case .atMost: 0
        case .unknown: nil
        }
    }

    public var upperBound: UInt64? {
        switch self {
        case .exact(let value), .atMost(let value): value
        case .atLeast, .unknown: nil
        }
    }

    public static func + (_ one: Self, _ other: Self) -> Self { one.combined(with: other, by: +) }

    public static func maximum(_ one: Self, _ other: Self) -> Self {
        one.combined(with: other, by: max)
    }

    private func combined(with other: Self, by join: (UInt64, UInt64) -> UInt64) -> Self {
        switch (self, other) {
        case (.exact(let one), .exact(let two)): return .exact(join(one, two))
        case (.unknown, .unknown), (.atMost, .unknown), (.unknown, .atMost): return .unknown
        default: break
        }
        if let one = self.upperBound, let two = other.upperBound { return .atMost(join(one, two)) }
        return .atLeast(join(self.lowerBound ?? 0, other.lowerBound ?? 0))
    }

    /// `12`, `≥ 12`, `≤ 12` or a dash.
    public func formatted(_ format: (UInt64) -> String = { "\($0)" }) -> String {
        switch self {
        case .exact(let value): format(value)
        case .atLeast(let value): "≥ " + format(value)
        case .atMost(let value): "≤ " + format(value)
        case .unknown: "–"
        }
    }

    /// Reads the three members in which the control API sends a measurement.
    public init(exact: UInt64?, lowerBound: UInt64?, upperBound: UInt64?) {
        self =
            exact.map { .exact($0) } ?? upperBound.map(Self.atMost) ?? lowerBound.map(Self.atLeast)
            ?? .unknown
    }
}

extension SupervisorAPI.ReplicationBacklogEstimate {
    public var changes: ExactOrBoundedValue {
        ExactOrBoundedValue(
            exact: self.backlogChanges,
            lowerBound: self.backlogChangesMin,
            upperBound: self.backlogChangesMax
        )
    }

    public var bytes: ExactOrBoundedValue {
        ExactOrBoundedValue(
            exact: self.backlogBytes,
            lowerBound: self.backlogBytesMin,
            upperBound: self.backlogBytesMax
        )
    }

    /// The age of the oldest change, in microseconds.
    public var age: ExactOrBoundedValue {
        ExactOrBoundedValue(
            exact: self.watermarkAgeUs,
            lowerBound: self.watermarkAgeUsMin,
            upperBound: self.watermarkAgeUsMax
        )
    }
}
