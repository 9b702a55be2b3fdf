/// A limit that a metric must meet.
public struct Expectation: Equatable, Sendable {
    public enum Comparison: String, CaseIterable, Sendable {
        case atMost = "<="
        case atLeast = ">="
        case below = "<"
        case above = ">"
        case equal = "="

        public func isSatisfied(_ value: UInt64, limit: UInt64) -> Bool {
            switch self {
            case .atMost: value <= limit
            case .atLeast: value >= limit
            case .below: value < limit
            case .above: value > limit
            case .equal: value == limit
            }
        }

        /// Whether the relation limits the value from above.
        public var isUpperBound: Bool { self != .atLeast && self != .above }
    }

    /// The expectation as the user wrote it.
    public var text: String
    public var subject: MetricSelector
    public var relation: Comparison
    /// In the unit of the subject.
    public var limit: UInt64

    public init(_ text: String, _ subject: MetricSelector, _ relation: Comparison, _ limit: UInt64)
    {
        self.text = text
        self.subject = subject
        self.relation = relation
        self.limit = limit
    }

    /// Evaluates a reading, which never passes if it is unknown.
    public func evaluate(_ reading: MetricReading) -> ExpectationResult {
        switch reading {
        case .known(let value): return self.isSatisfied(value) ? .passed : .failed
        case .atLeast(let value, let why):
            if self.relation.isUpperBound {
                return self.exceedsLimit(value) ? .failed : .inconclusive(why)
            }
            return self.isSatisfied(value) ? .passed : .inconclusive(why)
        case .between(let low, let high, let why):
            if self.isSatisfied(low), self.isSatisfied(high) { return .passed }
            let isInside = self.relation == .equal && (low...high).contains(self.limit)
            return self.isSatisfied(low) || self.isSatisfied(high) || isInside
                ? .inconclusive(why) : .failed
        case .never: return self.relation.isUpperBound ? .failed : .passed
        case .unknown(let why): return .inconclusive(why)
        }
    }

    /// Whether the expectation fails regardless of later events.
    public func isPermanentlyViolated(by reading: MetricReading) -> Bool {
        guard self.relation.isUpperBound, self.subject.metric.onlyGrows,
            let value = reading.lowerBound
        else { return false }
        return self.exceedsLimit(value)
    }

    /// Whether a value exceeds the limit, which must be an upper bound.
    private func exceedsLimit(_ value: UInt64) -> Bool {
        self.relation == .equal ? value > self.limit : !self.isSatisfied(value)
    }

    private func isSatisfied(_ value: UInt64) -> Bool {
        self.relation.isSatisfied(value, limit: self.limit)
    }
}

/// The result of evaluating an expectation.
public enum ExpectationResult: Equatable, Sendable {
    case passed, failed
    case inconclusive(String)

}
