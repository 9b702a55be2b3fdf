/// A limit that a metric must meet.
public struct Expectation: Equatable, Sendable {
    public enum Relation: String, CaseIterable, Sendable {
        case atMost = "<="
        case atLeast = ">="
        case below = "<"
        case above = ">"
        case equal = "="

        public func holds(_ value: UInt64, limit: UInt64) -> Bool {
            switch self {
            case .atMost: value <= limit
            case .atLeast: value >= limit
            case .below: value < limit
            case .above: value > limit
            case .equal: value == limit
            }
        }

        /// Whether the relation limits the value from above.
        var isUpperBound: Bool { self != .atLeast && self != .above }
    }

    /// The expectation as the user wrote it.
    public var text: String
    public var subject: MetricSelector
    public var relation: Relation
    /// In the unit of the subject.
    public var limit: UInt64

    public init(_ text: String, _ subject: MetricSelector, _ relation: Relation, _ limit: UInt64) {
        self.text = text
        self.subject = subject
        self.relation = relation
        self.limit = limit
    }

    /// Evaluates a reading, which never passes if it is unknown.
    public func result(of reading: MetricReading) -> ExpectationResult {
        switch reading {
        case .known(let value): return self.holds(value) ? .passed : .failed
        case .atLeast(let value, let why):
            if self.relation.isUpperBound { return self.exceedsLimit(value) ? .failed : .inconclusive(why) }
            return self.holds(value) ? .passed : .inconclusive(why)
        case .between(let low, let high, let why):
            if self.holds(low), self.holds(high) { return .passed }
            let isInside = self.relation == .equal && (low...high).contains(self.limit)
            return self.holds(low) || self.holds(high) || isInside ? .inconclusive(why) : .failed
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
        self.relation == .equal ? value > self.limit : !self.holds(value)
    }

    private func holds(_ value: UInt64) -> Bool { self.relation.holds(value, limit: self.limit) }
}

/// The result of evaluating an expectation.
public enum ExpectationResult: Equatable, Sendable {
    case passed, failed
    case inconclusive(String)

    public var word: String {
        switch self {
        case .passed: "held"
        case .failed: "broken"
        case .inconclusive: "undecided"
        }
    }
}
