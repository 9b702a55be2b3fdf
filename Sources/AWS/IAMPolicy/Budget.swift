/// How much work policies may still take for one request.
///
/// A step is about one byte held against a pattern. Steps are counted and not time, so the same
/// request under the same policies is refused on every machine, or on none.
public struct Budget: Sendable {
    public static let stepsMax = 10_000_000

    private(set) var spent = 0

    public init() {}

    /// Then comparisons are cut short, and no answer that they gave counts.
    var isOverdrawn: Bool { self.spent > Self.stepsMax }

    var left: Int { Self.stepsMax - self.spent }

    mutating func spend(_ steps: Int) { self.spent += steps }
}

/// What other work counts as.
extension Budget {
    /// To take up one pattern or value, however short.
    static let comparison = 16
    /// To make a pattern, a number or a text in lower case.
    static let conversion = 128
    /// To have the context work out a key.
    static let question = 1_024
}
