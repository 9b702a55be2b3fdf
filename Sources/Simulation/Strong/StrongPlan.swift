public import Primitives

/// A table that is strongly consistent over three regions, of which the first makes it.
public struct StrongPlan: Equatable, Sendable {
    /// The region that votes and holds no items; no client asks there.
    public var witness: Int?
    /// When an operator takes the other regions out of the table, after clients began.
    public var dissolvesAt: Nanoseconds?

    public init(witness: Int? = nil) { self.witness = witness }
}
