/// Money, and how far it can be believed.
public struct Amount: Equatable, Sendable {
    /// Of the parts that are known.
    public var dollars: Double
    /// Regions whose prices are missing in it.
    public var unpriced: Set<String> = []
    /// A price in it is from memory or undated: it was seen in no price list of that date.
    public var isUnchecked = false
    /// A quantity in it is not known.
    public var isUncounted = false

    public static let zero = Amount(dollars: 0)

    /// If not, `dollars` is the least that it can be.
    public var isWhole: Bool { self.unpriced.isEmpty && !self.isUncounted }

    public static func + (lhs: Amount, rhs: Amount) -> Amount {
        Amount(
            dollars: lhs.dollars + rhs.dollars,
            unpriced: lhs.unpriced.union(rhs.unpriced),
            isUnchecked: lhs.isUnchecked || rhs.isUnchecked,
            isUncounted: lhs.isUncounted || rhs.isUncounted
        )
    }
}

extension Sequence {
    func sum(_ amount: (Element) -> Amount) -> Amount { self.reduce(.zero) { $0 + amount($1) } }
}
