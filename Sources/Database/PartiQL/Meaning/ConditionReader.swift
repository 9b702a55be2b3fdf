import DataModel

/// Turns a `WHERE` into a condition expression, and notes what it says of attributes.
///
/// Refuses what the service refuses while it builds its own tree: in the order of the text, an
/// operator before its operands, a call after its arguments. What operands may be is left to the
/// expression's parser, which knows that this text is a statement's.
struct ConditionReader {
    var values: ValueReader
    private(set) var clause = Clause("w")

    static func read(
        _ term: Term,
        _ values: inout ValueReader
    ) throws(StatementError) -> Condition {
        var reader = ConditionReader(values: values)
        guard reader.isCondition(term), !reader.isSize(term) else {
            throw StatementError(
                "WHERE clause must contain an expression that resolves to a boolean",
                at: term.place
            )
        }
        let logic = try reader.condition(term)
        values = reader.values
        return Condition(clause: reader.clause, logic: logic)
    }

    private func isSize(_ term: Term) -> Bool {
        if case .call(let name, _) = term.shape { name.elementsEqual("size".utf8) } else { false }
    }

    /// Whether a term could hold or not; paths, values and bare words cannot.
    private func isCondition(_ term: Term) -> Bool {
        switch term.shape {
        case .infix, .between, .isType, .call, .foreign, .prefix, .statement, .missing: true
        case .text, .number, .bool, .null, .ion, .name, .path, .parameter, .list, .bag,
            .structure:
            false
        }
    }

    // MARK: Conditions

    private mutating func condition(_ term: Term) throws(StatementError) -> KeyLogic {
        switch term.shape {
        case .infix(.and, let left, let right):
            try self.checkConditions(left, right)
            let first = try self.grouped(left, ifIs: .or)
            self.clause.append(" AND ")
            return .and(first, try self.grouped(right, ifIs: .or))
        case .infix(.or, let left, let right):
            try self.checkConditions(left, right)
            let first = try self.condition(left)
            self.clause.append(" OR ")
            return .or(first, try self.condition(right))
        case .prefix(.not, let inner): return try self.negation(inner)
        case .infix(let symbol, let left, let right):
            return try self.comparison(symbol, left, right)
        case .between(let value, let low, let high): return try self.between(value, low, high)
        case .isType(let value, let type): return try self.typeTest(value, type)
        default:
            let before = self.clause.names.count
            let paths = try self.operand(term)
            return Self.keyed(term, paths, self.clause, before) ?? Self.other(paths)
        }
    }

    private func checkConditions(_ left: Term, _ right: Term) throws(StatementError) {
        for term in [left, right] where !self.isCondition(term) {
            throw StatementError("The arguments to AND/OR must be Expressions", at: term.place)
        }
    }

    /// A condition that needs parentheses when it is of a looser operator, or of another `AND`.
    private mutating func grouped(
        _ term: Term,
        ifIs loose: Operator
    ) throws(StatementError) -> KeyLogic {
        guard case .infix(loose, _, _) = term.shape else { return try self.condition(term) }
        self.clause.append("(")
        let logic = try self.condition(term)
        self.clause.append(")")
        return logic
    }

    private mutating func negation(_ inner: Term) throws(StatementError) -> KeyLogic {
        guard self.isCondition(inner) else {
            throw StatementError(
                "The argument to NOT must be a Type or Expression",
                at: inner.place
            )
        }
        self.clause.append("NOT ")
        switch inner.shape {
        case .infix(.and, _, _), .infix(.or, _, _):
            self.clause.append("(")
            let logic = try self.condition(inner)
            self.clause.append(")")
            return .filter(names: logic.names)
        default:
            let logic = try self.condition(inner)
            return .other(names: logic.names, nested: logic.nested)
        }
    }

    // MARK: Comparisons

    private mutating func comparison(
        _ symbol: Operator,
        _ left: Term,
        _ right: Term
    ) throws(StatementError) -> KeyLogic {
        switch symbol {
        case .equal, .notEqual, .less, .lessOrEqual, .greater, .greaterOrEqual: break
        case .isIn: return try self.membership(left, right)
        default: throw self.unsupported(symbol, at: left.place)
        }
        let valuesBefore = self.clause.values.count
        let first = try self.operand(left)
        self.clause.append(" \(symbol.rawValue) ")
        let second = try self.operand(right)
        let paths = first + second
        let value = self.clause.values.count == valuesBefore + 1 ? self.clause.values.last : nil
        if let value, paths.count == 1, paths[0].steps.isEmpty,
            left.isPath && right.isValue || left.isValue && right.isPath,
            let bounds = Self.bounds(symbol, value, isMirrored: !left.isPath)
        {
            return .bounds(name: paths[0].attribute, bounds)
        }
        return left.isPath && right.isPath
            ? .filter(names: paths.map(\.attribute)) : Self.other(paths)
    }

    /// What is said of these paths is nothing that a key condition could say.
    private static func other(_ paths: [AttributePath]) -> KeyLogic {
        let nested = paths.filter { !$0.steps.isEmpty }
        return .other(names: paths.map(\.attribute), nested: nested.map(\.attribute))
    }

    private static func bounds(
        _ symbol: Operator,
        _ value: AttributeValue,
        isMirrored: Bool
    ) -> SortKeyBounds? {
        switch symbol {
        case .equal: .equal(value)
        case .less: isMirrored ? .greater(value) : .less(value)
        case .lessOrEqual: isMirrored ? .greaterOrEqual(value) : .lessOrEqual(value)
        case .greater: isMirrored ? .less(value) : .greater(value)
        case .greaterOrEqual: isMirrored ? .lessOrEqual(value) : .greaterOrEqual(value)
        default: nil
        }
    }

    private mutating func membership(
        _ value: Term,
        _ members: Term
    ) throws(StatementError) -> KeyLogic {
        guard case .list(let terms) = members.shape, !terms.isEmpty else {
            throw StatementError(
                "IN takes a list with at least one member: a IN [1, 2]",
                at: members.place
            )
        }
        let valuesBefore = self.clause.values.count
        var paths = try self.operand(value)
        self.clause.append(" IN (")
        for (index, term) in terms.enumerated() {
            if index > 0 { self.clause.append(", ") }
            paths += try self.operand(term)
        }
        self.clause.append(")")
        let found = Array(self.clause.values.dropFirst(valuesBefore))
        if value.isPath, paths[0].steps.isEmpty, terms.allSatisfy(\.isValue) {
            return .isIn(name: paths[0].attribute, found)
        }
        return Self.other(paths)
    }

    private mutating func between(
        _ value: Term,
        _ low: Term,
        _ high: Term
    ) throws(StatementError) -> KeyLogic {
        let valuesBefore = self.clause.values.count
        var paths = try self.operand(value)
        self.clause.append(" BETWEEN ")
        paths += try self.operand(low)
        self.clause.append(" AND ")
        paths += try self.operand(high)
        let found = Array(self.clause.values.dropFirst(valuesBefore))
        if value.isPath, paths[0].steps.isEmpty, low.isValue, high.isValue {
            return .bounds(name: paths[0].attribute, .between(found[0], found[1]))
        }
        return Self.other(paths)
    }

    // MARK: Types

    /// `IS` with the types that the service knows; the others by their names in its messages.
    private mutating func typeTest(
        _ value: Term,
        _ type: TypeName
    ) throws(StatementError) -> KeyLogic {
        guard value.isPath || self.isLiteral(value) else {
            throw StatementError(
                "The left hand side argument to IS must be a Variable Reference, Literal, or Path",
                at: value.place
            )
        }
        guard let code = type.code else {
            throw self.values.failure(
                "Unsupported data type for IS operator: \(type.typeName). Supported data types are "
                    + "[MISSING, NULL, BOOLEAN, BLOB, STRING, NUMERIC, STRUCT, TUPLE, LIST]",
                at: value.place
            )
        }
        self.clause.append(code.isEmpty ? "attribute_not_exists(" : "attribute_type(")
        let paths = try self.operand(value)
        if !code.isEmpty {
            self.clause.append(", ")
            self.clause.append(value: .string(Array(code.utf8)))
        }
        self.clause.append(")")
        return Self.other(paths)
    }

    private func isLiteral(_ term: Term) -> Bool {
        switch term.shape {
        case .text, .number, .bool, .null, .list, .bag, .structure: true
        default: false
        }
    }

    // MARK: Operands

    private func unsupported(_ symbol: Operator, at place: Range<Int>) -> StatementError {
        StatementError(
            "Unsupported operator in Condition Expression. Operator: \(symbol.rawValue)",
            at: place
        )
    }

    /// Writes an operand.
    ///
    /// - Returns: the paths in it.
    private mutating func operand(_ term: Term) throws(StatementError) -> [AttributePath] {
        if let path = try self.values.path(term) {
            self.clause.append(path)
            return [path]
        }
        if let value = try self.values.value(term) {
            self.clause.append(value: value)
            return []
        }
        switch term.shape {
        case .call(let name, let arguments): return try self.call(name, arguments, term.place)
        case .missing:
            throw StatementError("MISSING must be compared using IS operator", at: term.place)
        case .prefix(let symbol, _) where symbol != .not:
            throw self.unsupported(symbol, at: term.place)
        case .infix(let symbol, _, _) where !symbol.isOfConditions:
            throw self.unsupported(symbol, at: term.place)
        case .prefix, .infix, .between, .isType:
            // Whether it holds is compared.
            self.clause.append("(")
            let logic = try self.condition(term)
            self.clause.append(")")
            return logic.names.map { AttributePath(attribute: $0) }
        case .foreign(let name):
            let name = String(decoding: name, as: UTF8.self)
            throw self.values.failure("Unsupported token in expression: \(name)", at: term.place)
        case .statement:
            throw StatementError("A SELECT can only stand in EXISTS()", at: term.place)
        case .text, .number, .bool, .null, .ion, .name, .path, .parameter, .list, .bag,
            .structure:
            preconditionFailure("a value or a path")
        }
    }

    private static let functions = [
        "attribute_exists", "attribute_not_exists", "attribute_type", "begins_with", "contains",
        "size", "list_append", "if_not_exists",
    ].map { Array($0.utf8) }

    private mutating func call(
        _ name: [UInt8],
        _ arguments: [Term],
        _ place: Range<Int>
    ) throws(StatementError) -> [AttributePath] {
        let function = String(decoding: name, as: UTF8.self)
        self.clause.append(function + "(")
        var paths: [AttributePath] = []
        for (index, argument) in arguments.enumerated() {
            if index > 0 { self.clause.append(", ") }
            paths += try self.operand(argument)
        }
        self.clause.append(")")
        guard Self.functions.contains(name) else {
            throw self.values.failure("Unrecognized function: \(function)", at: place)
        }
        return paths
    }

    /// `begins_with(attribute, value)` as a key condition could have it.
    private static func keyed(
        _ term: Term,
        _ paths: [AttributePath],
        _ clause: Clause,
        _ namesBefore: Int
    ) -> KeyLogic? {
        guard case .call(let name, let arguments) = term.shape,
            name.elementsEqual("begins_with".utf8), arguments.count == 2, arguments[0].isPath,
            paths.count == 1, paths[0].steps.isEmpty, clause.names.count == namesBefore + 1,
            arguments[1].isValue, let value = clause.values.last
        else { return nil }
        return .bounds(name: paths[0].attribute, .beginsWith(value))
    }

}

extension TypeName {
    /// The code of the type's values; empty for what is not there, nil for types that the service
    /// does not compare with.
    fileprivate var code: String? {
        switch String(decoding: self.word, as: UTF8.self) {
        case "missing": ""
        case "null": "NULL"
        case "bool", "boolean": "BOOL"
        case "blob": "B"
        case "string": "S"
        case "numeric": "N"
        case "struct", "tuple": "M"
        case "list": "L"
        default: nil
        }
    }

    /// The type as the service's message calls it.
    fileprivate var typeName: String {
        let word = String(decoding: self.word, as: UTF8.self)
        let name =
            switch word {
            case "int": "integer"
            case "integer2", "int2": "smallint"
            case "int4": "integer4"
            case "int8", "bigint": "integer8"
            case "dec": "decimal"
            case "char": "character"
            case "varchar": "characterVarying"
            default: word
            }
        return name.prefix(1).uppercased() + name.dropFirst() + "Type"
    }
}
