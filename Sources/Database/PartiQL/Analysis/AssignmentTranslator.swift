import DataModel

/// Turns the clauses `SET` and `REMOVE` into one update expression.
///
/// `set_add` and `set_delete` become the sections `ADD` and `DELETE`.
struct AssignmentTranslator {
    var values: LiteralTranslator
    private var sections: [Section] = []
    private var targets: [[UInt8]] = []

    private struct Section {
        enum Kind: Int { case set, add, delete, remove }

        var kind: Kind
        var path: AttributePath
        var operand: AssignedValue?
    }

    /// A validated right-hand side, kept as a tree because the output orders its sections
    /// differently.
    private indirect enum AssignedValue {
        case path(AttributePath)
        case value(AttributeValue)
        case sum(Operator, AssignedValue, AssignedValue)
        case call(String, [AssignedValue])
    }

    static func read(
        _ changes: [ChangeClauses.Change],
        _ values: inout LiteralTranslator
    ) throws(StatementError) -> (clause: TranslatedClause, targets: [[UInt8]]) {
        var reader = AssignmentTranslator(values: values)
        for change in changes { try reader.translate(change) }
        values = reader.values
        return (reader.clause, reader.targets)
    }

    private mutating func translate(_ change: ChangeClauses.Change) throws(StatementError) {
        switch change {
        case .remove(let term):
            self.add(Section(kind: .remove, path: try self.target(term)))
        case .set(let term, let value):
            let path = try self.target(term)
            if let section = try self.setChange(of: path, value) { return self.add(section) }
            self.add(Section(kind: .set, path: path, operand: try self.assignedValue(value)))
        }
    }

    private mutating func add(_ section: Section) {
        self.sections.append(section)
        self.targets.append(section.path.attribute)
    }

    private func target(_ term: Term) throws(StatementError) -> AttributePath {
        guard let path = try self.values.path(term) else {
            preconditionFailure("the grammar lets nothing else stand here")
        }
        return path
    }

    // MARK: Sets

    /// `path = set_add(path, <<…>>)`; nil for all else.
    private mutating func setChange(
        of path: AttributePath,
        _ term: Term
    ) throws(StatementError) -> Section? {
        guard case .call(let name, let arguments) = term.shape else { return nil }
        let function = String(decoding: name, as: UTF8.self).uppercased()
        guard function == "SET_ADD" || function == "SET_DELETE" else { return nil }
        guard arguments.count == 2 else {
            throw self.values.failure("\(function) must have exactly two arguments", at: term.span)
        }
        guard try self.values.path(arguments[0]) == path else {
            throw self.values.failure(
                "The first argument to \(function) must equal the assignment value",
                at: term.span
            )
        }
        guard let value = try self.values.value(arguments[1]), value.type.isSet else {
            throw self.values.failure(
                "The second argument to \(function) must be a value with type SET",
                at: arguments[0].span
            )
        }
        let kind: Section.Kind = function == "SET_ADD" ? .add : .delete
        return Section(kind: kind, path: path, operand: .value(value))
    }

    // MARK: Operands

    private static let functions = ["list_append", "if_not_exists"]
    private static let conditions = [
        "attribute_exists", "attribute_not_exists", "attribute_type", "begins_with", "contains",
        "size",
    ]

    private mutating func assignedValue(_ term: Term) throws(StatementError) -> AssignedValue {
        if let path = try self.values.path(term) { return .path(path) }
        if let value = try self.values.value(term) { return .value(value) }
        switch term.shape {
        case .infix(let symbol, let left, let right):
            guard symbol == .plus || symbol == .minus else { throw self.unsupported(symbol) }
            return .sum(symbol, try self.assignedValue(left), try self.assignedValue(right))
        case .prefix(let symbol, let inner):
            guard symbol != .not else { throw self.unsupported(symbol) }
            _ = try self.assignedValue(inner)
            throw StatementError(
                "Incorrect number of operands for operator or function; operator or function: "
                    + "\(symbol.rawValue), number of operands: 1",
                at: term.span
            )
        case .call(let name, let arguments): return try self.call(name, arguments, term.span)
        case .isType:
            throw StatementError(
                "IS operator is not supported in update expressions",
                at: term.span
            )
        case .between: throw self.unsupported(.and)
        case .missing:
            throw StatementError("MISSING must be compared using IS operator", at: term.span)
        case .unsupported(let name):
            let name = String(decoding: name, as: UTF8.self)
            throw self.values.failure("Unsupported token in expression: \(name)", at: term.span)
        default: throw StatementError("A statement cannot be used as a value", at: term.span)
        }
    }

    private func unsupported(_ symbol: Operator) -> StatementError {
        StatementError("Unsupported operator in Update Expression. Operator: \(symbol.rawValue)")
    }

    private mutating func call(
        _ name: [UInt8],
        _ arguments: [Term],
        _ span: Range<Int>
    ) throws(StatementError) -> AssignedValue {
        var operands: [AssignedValue] = []
        for argument in arguments { operands.append(try self.assignedValue(argument)) }
        let function = String(decoding: name, as: UTF8.self)
        if Self.conditions.contains(function) {
            throw StatementError(
                "The function is not allowed in an update expression; function: \(function)",
                at: span
            )
        }
        guard Self.functions.contains(function) else {
            throw self.values.failure("Unrecognized function: \(function)", at: span)
        }
        guard operands.count == 2 else {
            throw StatementError(
                "Incorrect number of operands for operator or function; operator or function: "
                    + "\(function), number of operands: \(operands.count)",
                at: span
            )
        }
        return .call(function, operands)
    }

    // MARK: Text

    private var clause: TranslatedClause {
        var clause = TranslatedClause("u")
        for (kind, name) in [
            (Section.Kind.set, "SET "), (.add, "ADD "), (.delete, "DELETE "), (.remove, "REMOVE "),
        ] {
            for (index, section) in self.sections.filter({ $0.kind == kind }).enumerated() {
                clause.append(index > 0 ? ", " : clause.text.isEmpty ? name : " " + name)
                clause.append(section.path)
                guard let operand = section.operand else { continue }
                clause.append(kind == .set ? " = " : " ")
                Self.write(operand, to: &clause)
            }
        }
        return clause
    }

    private static func write(_ operand: AssignedValue, to clause: inout TranslatedClause) {
        switch operand {
        case .path(let path): clause.append(path)
        case .value(let value): clause.append(value: value)
        case .sum(let symbol, let left, let right):
            self.write(left, to: &clause)
            clause.append(" \(symbol.rawValue) ")
            guard case .sum = right else { return self.write(right, to: &clause) }
            clause.append("(")
            self.write(right, to: &clause)
            clause.append(")")
        case .call(let name, let operands):
            clause.append(name + "(")
            self.write(operands[0], to: &clause)
            clause.append(", ")
            self.write(operands[1], to: &clause)
            clause.append(")")
        }
    }
}
