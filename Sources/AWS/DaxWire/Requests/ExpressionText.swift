import DataModel
import DynamoAPI
import Expressions

/// Turns the trees that clients make of expressions back into text, with placeholders of its own.
///
/// One value serves all expressions of an operation. The text is as short as can be, since it has
/// to keep within the length that the client's own text kept.
struct ExpressionText {
    /// By the numbers that clients send.
    private enum Operator: Int {
        case equal, notEqual, less, greaterOrEqual, greater, lessOrEqual
        case and, or, not, between, isIn
        case exists, notExists, type, beginsWith, contains, size
        case value, path
        case set, add, delete, remove
        case ifNotExists, listAppend, plus, minus

        private static let spellings = [
            "=", "<>", "<", ">=", ">", "<=", " AND ", " OR ", "NOT ", " BETWEEN ", " IN",
            "attribute_exists", "attribute_not_exists", "attribute_type", "begins_with", "contains",
            "size", ":", "#", "SET ", "ADD ", "DELETE ", "REMOVE ",
            "if_not_exists", "list_append", "+", "-",
        ]

        var spelling: String { Self.spellings[self.rawValue] }

        /// What holds together less than its place asks needs parentheses.
        var strength: Int { self == .or ? 0 : self == .and ? 1 : self == .not ? 2 : 3 }
    }

    private static let depthMax = ExpressionLimits.operatorsMax + 2

    private var names: [NameBinding] = []
    private var values: [ValueBinding] = []
    private var nameNumbers: [[UInt8]: Int] = [:]
    /// The number of the first value of the expression at hand.
    private var valuesStart = 0
    /// Which of its values it uses.
    private var used: Set<Int> = []
    private var kind = ExpressionKind.condition
    private var text: [UInt8] = []

    var bindings: ExpressionBindings {
        ExpressionBindings(
            names: self.names.isEmpty ? nil : self.names,
            values: self.values.isEmpty ? nil : self.values
        )
    }

    /// Reads `[1, tree, values]`.
    mutating func read(_ kind: ExpressionKind, _ bytes: CBORCursor?) throws(ServiceError)
        -> [UInt8]?
    {
        guard var cursor = bytes else { return nil }
        (self.kind, self.text, self.used) = (kind, [], [])
        guard cursor.left > 0 else { throw self.invalid("The expression can not be empty;") }
        guard try cursor.begin(.array) == 3, try cursor.int() == 1 else { throw .malformed }
        if kind == .update {
            try self.actions(&cursor)
        } else {
            try self.node(&cursor, depth: 0)
        }
        var (count, index) = (try cursor.begin(.array), 0)
        while cursor.goesOn(&count) {
            defer { index += 1 }
            guard self.used.contains(index) else {
                try cursor.skip()
                continue
            }
            var writer = ValueWriter()
            try cursor.value(into: &writer)
            let binding = ValueBinding(
                placeholder: Self.placeholder(.value, self.valuesStart + index),
                value: writer.finishValue().unpacked()
            )
            self.values.append(binding)
        }
        guard self.used.allSatisfy({ $0 < index }) else { throw .malformed }
        self.valuesStart += index
        return self.text
    }

    /// The text of a projection.
    mutating func projection(_ paths: [[PathStep]]) throws(ServiceError) -> [UInt8] {
        (self.kind, self.text) = (.projection, [])
        for path in paths {
            if !self.text.isEmpty { try self.append(",") }
            try self.append(path)
        }
        return self.text
    }

    /// The actions of an update, each kind in one clause.
    private mutating func actions(_ cursor: inout CBORCursor) throws(ServiceError) {
        var clauses: [(action: Operator, text: [UInt8])] = []
        var count = try cursor.begin(.array)
        while cursor.goesOn(&count) {
            let (action, arguments) = try Self.begin(&cursor)
            guard [.set, .add, .delete, .remove].contains(action),
                arguments == (action == .remove ? 1 : 2)
            else { throw .malformed }
            let place = clauses.firstIndex { $0.action == action } ?? clauses.count
            if place == clauses.count { clauses.append((action, [])) }
            self.text = clauses[place].text
            try self.append(self.text.isEmpty ? action.spelling : ",")
            try self.list(arguments, action == .set ? "=" : " ", &cursor, depth: 0)
            clauses[place].text = self.text
        }
        self.text = Array(clauses.map(\.text).joined(separator: " ".utf8))
    }

    /// Reads `[operator, arguments…]`.
    private mutating func node(_ cursor: inout CBORCursor, depth: Int, strength: Int = 0)
        throws(ServiceError)
    {
        guard depth < Self.depthMax else {
            throw self.invalid("The expression contains too many operators")
        }
        let (node, count) = try Self.begin(&cursor)
        let depth = depth + 1
        if node.strength < strength { try self.append("(") }
        switch (node, count) {
        case (.path, 1...): try self.append(PathStep.read(count, &cursor))
        case (.value, 1):
            let index = try cursor.int()
            guard (0..<ExpressionLimits.textBytesMax).contains(index) else { throw .malformed }
            self.used.insert(index)
            self.text += Self.placeholder(.value, self.valuesStart + index)
        case (.and, 2), (.or, 2):
            try self.node(&cursor, depth: depth, strength: node.strength)
            try self.append(node.spelling)
            try self.node(&cursor, depth: depth, strength: node.strength + 1)
        case (.not, 1):
            try self.append(node.spelling)
            try self.node(&cursor, depth: depth, strength: node.strength)
        case (.equal, 2), (.notEqual, 2), (.less, 2), (.greaterOrEqual, 2), (.greater, 2),
            (.lessOrEqual, 2), (.plus, 2), (.minus, 2):
            try self.list(2, node.spelling, &cursor, depth: depth)
        case (.between, 3):
            try self.node(&cursor, depth: depth)
            try self.append(node.spelling)
            try self.list(2, Operator.and.spelling, &cursor, depth: depth)
        case (.isIn, 2):
            try self.node(&cursor, depth: depth)
            try self.call(node, cursor.begin(.array), &cursor, depth: depth)
        case (.exists, _), (.notExists, _), (.type, _), (.beginsWith, _), (.contains, _),
            (.size, _), (.ifNotExists, _), (.listAppend, _):
            try self.call(node, count, &cursor, depth: depth)
        default: throw .malformed
        }
        if node.strength < strength { try self.append(")") }
    }

    private mutating func call(
        _ name: Operator,
        _ count: Int,
        _ cursor: inout CBORCursor,
        depth: Int
    )
        throws(ServiceError)
    {
        try self.append(name.spelling + "(")
        try self.list(count, ",", &cursor, depth: depth)
        try self.append(")")
    }

    private mutating func list(
        _ count: Int,
        _ separator: String,
        _ cursor: inout CBORCursor,
        depth: Int
    )
        throws(ServiceError)
    {
        var (count, isFirst) = (count, true)
        while cursor.goesOn(&count) {
            if !isFirst { try self.append(separator) }
            try self.node(&cursor, depth: depth)
            isFirst = false
        }
    }

    private static func begin(_ cursor: inout CBORCursor) throws(ServiceError) -> (Operator, Int) {
        let count = try cursor.begin(.array)
        guard count > 0, let node = Operator(rawValue: try cursor.int()) else { throw .malformed }
        return (node, count - 1)
    }

    private mutating func append(_ path: [PathStep]) throws(ServiceError) {
        for (place, step) in path.enumerated() {
            switch step {
            case .position(let position): try self.append("[\(position)]")
            case .name(let name):
                let number = self.nameNumbers[name] ?? self.nameNumbers.count
                let placeholder = Self.placeholder(.path, number)
                if self.nameNumbers.updateValue(number, forKey: name) == nil {
                    self.names.append(NameBinding(placeholder: placeholder, name: name))
                }
                if place > 0 { try self.append(".") }
                self.text += placeholder
            }
        }
    }

    private mutating func append(_ words: String) throws(ServiceError) {
        self.text += words.utf8
        guard self.text.count <= ExpressionLimits.textBytesMax else {
            throw self.invalid("Expression size has exceeded the maximum allowed size;")
        }
    }

    private static func placeholder(_ kind: Operator, _ number: Int) -> [UInt8] {
        Array((kind.spelling + String(number, radix: 36)).utf8)
    }

    private func invalid(_ message: String) -> ServiceError {
        .validation("Invalid \(self.kind.label): \(message)")
    }
}
