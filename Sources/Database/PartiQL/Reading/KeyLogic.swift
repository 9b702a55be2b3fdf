public import DataModel

/// A `WHERE` as far as it matters for finding items by their keys.
public indirect enum KeyLogic: Equatable, Sendable {
    case and(KeyLogic, KeyLogic)
    case or(KeyLogic, KeyLogic)
    /// What a key condition could say of an attribute.
    case bounds(name: [UInt8], SortKeyBounds)
    case isIn(name: [UInt8], [AttributeValue])
    /// Anything else that is said of attributes; the nested ones are looked into by a path.
    case other(names: [[UInt8]], nested: [[UInt8]])
    /// What never helps to find items: attributes compared with each other, and a negated `AND` or
    /// `OR`.
    case filter(names: [[UInt8]])

    /// The attributes of which a path is taken, in the order of the text.
    public var nested: [[UInt8]] {
        switch self {
        case .and(let left, let right), .or(let left, let right): left.nested + right.nested
        case .bounds, .isIn, .filter: []
        case .other(_, let nested): nested
        }
    }

    public var names: [[UInt8]] {
        switch self {
        case .and(let left, let right), .or(let left, let right): left.names + right.names
        case .bounds(let name, _), .isIn(let name, _): [name]
        case .other(let names, _), .filter(let names): names
        }
    }

    /// The conditions that all have to hold.
    public var conjuncts: [KeyLogic] {
        if case .and(let left, let right) = self {
            left.conjuncts + right.conjuncts
        } else {
            [self]
        }
    }
}
