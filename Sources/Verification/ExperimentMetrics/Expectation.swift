/// A limit that a figure is held against.
public struct Expectation: Equatable, Sendable {
    public enum Relation: String, CaseIterable, Sendable {
        case atMost = "<="
        case atLeast = ">="
        case below = "<"
        case above = ">"
        case equal = "="

        public func holds(_ value: UInt64, _ limit: UInt64) -> Bool {
            switch self {
            case .atMost: value <= limit
            case .atLeast: value >= limit
            case .below: value < limit
            case .above: value > limit
            case .equal: value == limit
            }
        }

        /// Once it is broken, no greater value mends it.
        var isUpperBound: Bool { self != .atLeast && self != .above }
    }

    /// As it was written.
    public var text: String
    public var subject: Subject
    public var relation: Relation
    /// In the unit of the subject.
    public var limit: UInt64

    public init(_ text: String, _ subject: Subject, _ relation: Relation, _ limit: UInt64) {
        self.text = text
        self.subject = subject
        self.relation = relation
        self.limit = limit
    }

    /// Whether a reading keeps to it; what is not known holds nothing.
    public func result(of reading: Reading) -> Holding {
        switch reading {
        case .known(let value): return self.holds(value) ? .held : .broken
        case .atLeast(let value, let why):
            if self.relation.isUpperBound { return self.isOver(value) ? .broken : .undecided(why) }
            return self.holds(value) ? .held : .undecided(why)
        case .between(let low, let high, let why):
            if self.holds(low), self.holds(high) { return .held }
            let isInside = self.relation == .equal && (low...high).contains(self.limit)
            return self.holds(low) || self.holds(high) || isInside ? .undecided(why) : .broken
        case .never: return self.relation.isUpperBound ? .broken : .held
        case .unknown(let why): return .undecided(why)
        }
    }

    /// Whether nothing that may still happen can mend it.
    public func isBrokenForGood(by reading: Reading) -> Bool {
        guard self.relation.isUpperBound, self.subject.figure.onlyGrows,
            let value = reading.lowerBound
        else { return false }
        return self.isOver(value)
    }

    /// Of an upper bound.
    private func isOver(_ value: UInt64) -> Bool {
        self.relation == .equal ? value > self.limit : !self.holds(value)
    }

    private func holds(_ value: UInt64) -> Bool { self.relation.holds(value, self.limit) }
}

/// What became of an expectation.
public enum Holding: Equatable, Sendable {
    case held, broken
    case undecided(String)

    public var word: String {
        switch self {
        case .held: "held"
        case .broken: "broken"
        case .undecided: "undecided"
        }
    }
}
