/// The limit on policy evaluation work for one request.
///
/// A step is roughly one byte compared with a pattern. Counting steps instead of time makes the
/// result identical on every machine.
public struct PolicyEvaluationBudget: Sendable {
    public static let stepsMax = 10_000_000

    private(set) var spent = 0

    public init() {}

    /// Whether the budget is exceeded, in which case comparisons stop early and their results are
    /// void.
    var isOverdrawn: Bool { self.spent > Self.stepsMax }

    var remaining: Int { Self.stepsMax - self.spent }

    mutating func spend(_ steps: Int) { self.spent += steps }
}

/// The costs of other operations, in steps.
extension PolicyEvaluationBudget {
    /// The fixed cost of comparing one pattern or value.
    static let comparison = 16
    /// The cost of building a pattern, parsing a number or lowercasing a string.
    static let conversion = 128
    /// The cost of having the request context compute a key.
    static let contextLookup = 1_024
}
