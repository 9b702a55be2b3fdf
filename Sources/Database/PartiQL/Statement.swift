public import DataModel

/// A statement, understood and checked against everything that can be known without its table.
public enum Statement: Equatable, Sendable {
    case select(Selection)
    case insert(Insertion)
    case update(Change)
    case delete(Change)
    /// `EXISTS(SELECT …)`: a condition of a transaction.
    case exists(Selection)

    public var table: String {
        switch self {
        case .select(let selection), .exists(let selection): selection.source.table
        case .insert(let insertion): insertion.table
        case .update(let change), .delete(let change): change.table
        }
    }

    public var isRead: Bool { if case .select = self { true } else { false } }
}

/// What a SELECT reads.
public struct Source: Equatable, Sendable {
    public var table: String
    public var index: String?
}

public struct Selection: Equatable, Sendable {
    public var source: Source
    /// A projection expression; nil for `*`.
    public var list: Clause?
    /// The attributes that the list's paths begin with, in its order.
    public var attributes: [[UInt8]] = []
    public var condition: Condition?
    public var order: [OrderTerm] = []
    /// Why it is refused unless its index is one that no statement can read: the service tells that
    /// first.
    public var refusal: StatementError?

}

/// One attribute of an `ORDER BY`.
public struct OrderTerm: Equatable, Sendable {
    public var attribute: [UInt8]
    public var isDescending: Bool
}

public struct Insertion: Equatable, Sendable {
    public var table: String
    public var item: Item
}

/// An UPDATE or DELETE.
public struct Change: Equatable, Sendable {
    public var table: String
    /// An update expression; nil for a DELETE.
    public var update: Clause?
    /// The attributes that the update's paths begin with.
    public var targets: [[UInt8]] = []
    public var condition: Condition?
    public var returning: Returning?

}

/// A `WHERE`.
public struct Condition: Equatable, Sendable {
    /// A condition expression.
    public var clause: Clause
    /// What it says of attributes that may be keys.
    public var logic: KeyLogic
}

/// A clause as DynamoDB's own expressions have it, with what its placeholders stand for.
public struct Clause: Equatable, Sendable {
    public private(set) var text: [UInt8] = []
    public private(set) var names: [[UInt8]] = []
    public private(set) var values: [AttributeValue] = []
    /// Tells its placeholders from those of a statement's other clauses: `#w0`, `:w0`.
    public let letter: Character

    public init(_ letter: Character) { self.letter = letter }

    public mutating func append(_ text: String) { self.text += Array(text.utf8) }

    public mutating func append(name: [UInt8]) {
        self.append("#\(self.letter)\(self.names.count)")
        self.names.append(name)
    }

    public mutating func append(value: AttributeValue) {
        self.append(":\(self.letter)\(self.values.count)")
        self.values.append(value)
    }
}
