/// A part of a statement as it was written, before anything of it is understood.
struct Term: Sendable {
    indirect enum Shape: Sendable {
        /// A text without its quotes.
        case text([UInt8])
        /// With its sign.
        case number([UInt8])
        case bool(Bool)
        case null
        case missing
        /// Between backticks.
        case ion
        /// An attribute, a table: whatever has a name.
        case name([UInt8])
        case path(Term, [Step])
        /// The n-th `?`, from 0 on.
        case parameter(Int)
        case list([Term])
        case bag([Term])
        case structure([(key: Term, value: Term)])
        /// `+`, `-` or `not` before a term.
        case prefix(Operator, Term)
        case infix(Operator, Term, Term)
        case between(Term, Term, Term)
        case isType(Term, TypeName)
        /// The name in small letters.
        case call([UInt8], [Term])
        /// `count(*)`, `cast(…)` and what else the grammar has and the service does not.
        case foreign([UInt8])
        case statement(Clauses)
    }

    /// What follows a path's first name.
    enum Step: Sendable {
        case name([UInt8])
        case element(Term)
        /// `.*` or `[*]`.
        case all(Range<Int>)
    }

    var shape: Shape
    /// The token that stands for it in messages: its first one.
    var place: Range<Int>

    var isPath: Bool {
        switch self.shape {
        case .name, .path: true
        default: false
        }
    }

    /// Whether it is a value itself; a call may hold one that it does not give: `size('abc')`.
    var isValue: Bool {
        switch self.shape {
        case .text, .number, .bool, .null, .list, .bag, .structure, .ion, .parameter: true
        case .missing, .name, .path, .prefix, .infix, .between, .isType, .call, .foreign,
            .statement:
            false
        }
    }
}

/// Operators, as messages spell them.
enum Operator: String, Sendable {
    case and, or, not, like
    case isIn = "in"
    case equal = "="
    case notEqual = "<>"
    case less = "<"
    case lessOrEqual = "<="
    case greater = ">"
    case greaterOrEqual = ">="
    case plus = "+"
    case minus = "-"
    case times = "*"
    case divide = "/"
    case modulo = "%"
    case join = "||"

    /// What it says holds or does not.
    var isOfConditions: Bool {
        switch self {
        case .and, .or, .not, .isIn, .equal, .notEqual, .less, .lessOrEqual, .greater,
            .greaterOrEqual:
            true
        case .like, .plus, .minus, .times, .divide, .modulo, .join: false
        }
    }
}

/// The types that `IS` compares with; the others are those that the service tells to be unknown.
struct TypeName: Sendable {
    /// Small letters.
    var word: [UInt8]
}

/// A statement's clauses as they were written.
enum Clauses: Sendable {
    case select(SelectClauses)
    case change(ChangeClauses)
    /// What the grammar has and the service does not: by the name that it gives it.
    case unsupported(String)
}

struct SelectClauses: Sendable {
    /// Nil for `*`.
    var list: [Term]?
    var source: Term
    /// There are more sources than one.
    var isJoin = false
    /// Something has another name.
    var isAliased = false
    var condition: Term?
    var order: [(term: Term, isDescending: Bool)] = []
    /// The first clause that the service does not have, with where its value begins.
    var unsupported: (name: String, place: Range<Int>)?
}

struct ChangeClauses: Sendable {
    enum Kind: Sendable { case insert, update, delete }

    enum Change: Sendable {
        case set(path: Term, value: Term)
        case remove(path: Term)
    }

    var kind: Kind
    var target: Term
    var isAliased = false
    /// `VALUE` of an INSERT; nil where several items were to be put.
    var item: Term?
    var changes: [Change] = []
    var condition: Term?
    /// As it was written: `ALL OLD *`.
    var returning: Returning?
}

/// `RETURNING`: which image of an item a write answers with.
public enum Returning: String, Equatable, Sendable {
    case allOld = "ALL OLD *"
    case allNew = "ALL NEW *"
    case modifiedOld = "MODIFIED OLD *"
    case modifiedNew = "MODIFIED NEW *"
}
