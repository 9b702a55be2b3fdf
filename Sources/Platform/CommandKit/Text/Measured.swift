public import ControlAPI

/// A number of which perhaps only a bound is known, or nothing.
///
/// Unknown is not zero: programs read null, people a dash.
public enum Measured: Equatable, Sendable {
    case exact(UInt64)
    case atLeast(UInt64)
    case atMost(UInt64)
    case unknown

    /// The number, if it is known for certain.
    public var exact: UInt64? {
        if case .exact(let value) = self { value } else { nil }
    }

    /// What it is not below.
    public var least: UInt64? {
        switch self {
        case .exact(let value), .atLeast(let value): value
        case .atMost: 0
        case .unknown: nil
        }
    }

    /// What it is not above.
    public var most: UInt64? {
        switch self {
        case .exact(let value), .atMost(let value): value
        case .atLeast, .unknown: nil
        }
    }

    public static func + (one: Self, other: Self) -> Self { one.combined(with: other, by: +) }

    public static func greater(_ one: Self, _ other: Self) -> Self {
        one.combined(with: other, by: max)
    }

    private func combined(with other: Self, by join: (UInt64, UInt64) -> UInt64) -> Self {
        switch (self, other) {
        case (.exact(let one), .exact(let two)): return .exact(join(one, two))
        case (.unknown, .unknown), (.atMost, .unknown), (.unknown, .atMost): return .unknown
        default: break
        }
        if let one = self.most, let two = other.most { return .atMost(join(one, two)) }
        return .atLeast(join(self.least ?? 0, other.least ?? 0))
    }

    /// `12`, `≥ 12`, `≤ 12` or a dash.
    public func text(_ format: (UInt64) -> String = { "\($0)" }) -> String {
        switch self {
        case .exact(let value): format(value)
        case .atLeast(let value): "≥ " + format(value)
        case .atMost(let value): "≤ " + format(value)
        case .unknown: "–"
        }
    }

    /// Reads the three members in which the control API sends a measurement.
    public init(exact: UInt64?, least: UInt64?, most: UInt64?) {
        self =
            exact.map { .exact($0) } ?? most.map(Self.atMost) ?? least.map(Self.atLeast) ?? .unknown
    }
}

extension SupervisorAPI.BacklogBounds {
    public var changes: Measured {
        Measured(
            exact: self.backlogChanges,
            least: self.backlogChangesMin,
            most: self.backlogChangesMax
        )
    }

    public var bytes: Measured {
        Measured(exact: self.backlogBytes, least: self.backlogBytesMin, most: self.backlogBytesMax)
    }

    /// The age of the oldest change, in microseconds.
    public var age: Measured {
        Measured(
            exact: self.watermarkAgeUs,
            least: self.watermarkAgeUsMin,
            most: self.watermarkAgeUsMax
        )
    }
}
