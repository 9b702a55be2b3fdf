import DataModel
import Primitives

/// Parses conditions by recursive descent.
///
/// Parentheses may hold a condition or an operand, depending on what follows. The same functions
/// therefore parse both, and the ``Parsed`` result is checked where it is used.
struct ConditionParser: ~Copyable {
    var core: Parser
    private(set) var nodes: [ConditionNode] = []
    private(set) var lists: [Operand] = []

    /// A parsed condition or operand.
    private enum Parsed {
        /// A node's index.
        case condition(UInt16)
        /// A call of a function that is a condition: its node, and its name for error texts.
        case call(UInt16, name: Token)
        case operand(Operand)
        /// A call of `size`: an operand, but not a mere path.
        case size(Operand, name: Token)
    }

    init(
        _ text: [UInt8],
        _ kind: ExpressionKind,
        _ substitutions: inout Substitutions
    ) throws(ExpressionError) {
        self.core = try Parser(text, kind, .condition, &substitutions)
        self.nodes.reserveCapacity(4)
    }

    /// Parses the whole text and returns the index of the root node.
    mutating func parse() throws(ExpressionError) -> Int {
        let root = try self.asCondition(self.disjunction())
        try self.core.finish()
        return Int(root)
    }

    private mutating func add(_ node: ConditionNode) -> UInt16 {
        self.nodes.append(node)
        return UInt16(self.nodes.count - 1)
    }

    // MARK: Conditions

    private mutating func disjunction() throws(ExpressionError) -> Parsed {
        var left = try self.conjunction()
        while self.core.token.kind == .or {
            let first = try self.asCondition(left, of: "OR")
            self.core.countOperator()
            self.core.advance()
            let second = try self.asCondition(self.conjunction(), of: "OR")
            left = .condition(self.add(.or(first, second)))
        }
        return left
    }

    private mutating func conjunction() throws(ExpressionError) -> Parsed {
        var left = try self.negation()
        while self.core.token.kind == .and {
            let first = try self.asCondition(left, of: "AND")
            self.core.countOperator()
            self.core.advance()
            let second = try self.asCondition(self.negation(), of: "AND")
            left = .condition(self.add(.and(first, second)))
        }
        return left
    }

    private mutating func negation() throws(ExpressionError) -> Parsed {
        guard self.core.token.kind == .not else { return try self.comparison() }
        self.core.countOperator()
        self.core.advance()
        try self.core.increaseDepth()
        let inner = try self.asCondition(self.negation(), of: "NOT")
        self.core.decreaseDepth()
        return .condition(self.add(.not(inner)))
    }

    /// An operand with a comparison after it, or whatever else stands here.
    private mutating func comparison() throws(ExpressionError) -> Parsed {
        let left = try self.primary()
        let token = self.core.token
        if let comparator = Comparator(token.kind) {
            let first = try self.asOperand(left)
            self.core.countOperator()
            self.core.advance()
            let second = try self.operand()
            self.checkComparison(comparator, first, second)
            return .condition(self.add(.compare(comparator, first, second)))
        }
        switch token.kind {
        case .between: return try self.between(self.asOperand(left))
        case .in: return try self.parseIn(self.asOperand(left))
        default: return left
        }
    }

    private mutating func between(_ value: Operand) throws(ExpressionError) -> Parsed {
        self.core.countOperator()
        self.core.advance()
        let low = try self.operand()
        try self.core.expect(.and)
        let high = try self.operand()
        self.checkBetween(value, low, high)
        return .condition(self.add(.between(value, low, high)))
    }

    private mutating func parseIn(_ value: Operand) throws(ExpressionError) -> Parsed {
        self.core.countOperator()
        self.core.advance()
        try self.core.expect(.leftParenthesis)
        let start = self.lists.count
        repeat {
            let member = try self.operand()
            self.lists.append(member)
            self.checkDistinct("IN", value, member)
        } while self.core.accept(.comma)
        try self.core.expect(.rightParenthesis)
        let count = self.lists.count - start
        if count > ExpressionLimits.inOperandsMax {
            self.core.recordError(
                .semantic,
                "The IN operator is provided with too many operands; number of operands: \(count)"
            )
        }
        return .condition(self.add(.isIn(value, start: UInt16(start), count: UInt16(count))))
    }

    // MARK: Operands

    /// A parenthesis with anything in it, a call, a value or a path.
    private mutating func primary() throws(ExpressionError) -> Parsed {
        guard self.core.token.kind == .leftParenthesis else { return try self.parseAtom() }
        let open = self.core.token.start
        try self.core.increaseDepth()
        self.core.advance()
        let inner = try self.disjunction()
        try self.core.closeParenthesis(openedAt: open)
        if case .operand(.path(let path)) = inner { return .operand(try self.parsePathSuffix(path)) }
        return inner
    }

    /// An operand where nothing else may stand.
    private mutating func operand() throws(ExpressionError) -> Operand {
        guard self.core.token.kind == .leftParenthesis else {
            return try self.asOperand(self.parseAtom())
        }
        let open = self.core.token.start
        try self.core.increaseDepth()
        self.core.advance()
        // In a statement whole conditions may be compared.
        let inner =
            try self.core.isPartiQL ? self.asOperand(self.disjunction()) : self.operand()
        try self.core.closeParenthesis(openedAt: open)
        if case .path(let path) = inner { return try self.parsePathSuffix(path) }
        return inner
    }

    /// A path that was in parentheses, with what follows them: `(a).b`.
    private mutating func parsePathSuffix(_ path: PathReference) throws(ExpressionError) -> Operand {
        var path = path
        try self.core.continuePath(&path)
        return .path(path)
    }

    private mutating func parseAtom() throws(ExpressionError) -> Parsed {
        let token = self.core.token
        switch token.kind {
        case .value:
            self.core.advance()
            return .operand(self.core.valueIndex(token).map { .value($0) } ?? .invalid)
        case .identifier:
            self.core.advance()
            if self.core.token.kind == .leftParenthesis { return try self.call(token) }
            return .operand(.path(try self.core.path(beginningWith: token)))
        case .name:
            self.core.advance()
            return .operand(.path(try self.core.path(beginningWith: token)))
        default: throw self.core.syntaxError()
        }
    }

    /// Requires a parse result to be a condition, optionally as an argument of the named operator.
    private mutating func asCondition(
        _ parsed: Parsed,
        of operatorName: String? = nil
    ) throws(ExpressionError) -> UInt16 {
        switch parsed {
        case .condition(let node), .call(let node, _): return node
        case .operand: throw self.core.syntaxError()
        case .size(_, let name):
            if let operatorName, self.core.isPartiQL {
                self.recordTypeError(operatorName, .number)
            } else {
                self.recordMisplacedFunction(name)
            }
            return self.add(.invalid)
        }
    }

    /// Requires a parse result to be an operand.
    private mutating func asOperand(_ parsed: Parsed) throws(ExpressionError) -> Operand {
        switch parsed {
        case .operand(let operand), .size(let operand, _): return operand
        case .condition(let node) where self.core.isPartiQL: return .truth(node)
        case .condition: throw self.core.syntaxError()
        case .call(let node, let name):
            if self.core.isPartiQL { return .truth(node) }
            self.recordMisplacedFunction(name)
            return .invalid
        }
    }

    private mutating func recordMisplacedFunction(_ name: Token) {
        let name = text(self.core.bytes(of: name))
        self.core.recordError(
            .misplacedFunction,
            "The function is not allowed to be used this way in an expression; function: \(name)"
        )
    }

    // MARK: Functions

    /// A call whose name is consumed; the current token is the parenthesis.
    private mutating func call(_ name: Token) throws(ExpressionError) -> Parsed {
        self.core.countOperator()
        try self.core.increaseDepth()
        self.core.advance()
        var first = Operand.invalid
        var second = Operand.invalid
        var count = 0
        // Only a statement's text may hold a call of nothing.
        while !self.core.isPartiQL || self.core.token.kind != .rightParenthesis {
            let argument = try self.operand()
            if count == 0 { first = argument } else if count == 1 { second = argument }
            count += 1
            guard self.core.accept(.comma) else { break }
        }
        try self.core.expect(.rightParenthesis)
        self.core.decreaseDepth()

        guard let function = ConditionFunction(self.core.bytes(of: name)) else {
            let message = self.unknownFunction(name)
            self.core.recordError(.unknownFunction, message)
            return .call(self.add(.invalid), name: name)
        }
        guard count == function.operandCount else {
            self.core.recordOperandCountError(function.name, count)
            return function == .size
                ? .size(.invalid, name: name) : .call(self.add(.invalid), name: name)
        }
        switch function {
        case .size: return .size(self.size(of: first), name: name)
        case .attributeExists, .attributeNotExists, .attributeType, .beginsWith, .contains:
            let node = self.node(function, first, second)
            return .call(self.add(node), name: name)
        }
    }

    private func unknownFunction(_ name: Token) -> String {
        let name = text(self.core.bytes(of: name))
        if name == "if_not_exists" || name == "list_append" {
            return "The function is not allowed in a condition expression; function: \(name)"
        }
        return "Invalid function name; function: \(name)"
    }

    private mutating func size(of operand: Operand) -> Operand {
        switch operand {
        case .path(let path): return .sizeOfPath(path)
        case .value(let index):
            let type = self.core.type(ofValue: index)
            if type == .number || type == .bool || type == .null {
                self.recordTypeError("size", type)
            }
            return .sizeOfValue(index)
        case .sizeOfPath, .sizeOfValue: self.recordTypeError("size", .number)
        case .truth: self.recordTypeError("size", .bool)
        case .invalid: break
        }
        return .invalid
    }

    private mutating func node(
        _ function: ConditionFunction,
        _ first: Operand,
        _ second: Operand
    ) -> ConditionNode {
        switch function {
        case .attributeExists, .attributeNotExists:
            guard case .path(let path) = first else {
                if first != .invalid { self.core.recordPathRequired(function.name) }
                return .invalid
            }
            return function == .attributeExists ? .attributeExists(path) : .attributeNotExists(path)
        case .attributeType: return self.attributeType(first, second)
        case .beginsWith:
            self.checkDistinct(function.name, first, second)
            for operand in [first, second] {
                if let type = self.type(of: operand), type != .string, type != .binary {
                    self.recordTypeError(function.name, type)
                }
            }
            return .beginsWith(first, second)
        case .contains:
            self.checkDistinct(function.name, first, second)
            return .contains(first, second)
        case .size: return .invalid
        }
    }

    private mutating func attributeType(_ first: Operand, _ second: Operand) -> ConditionNode {
        self.checkDistinct("attribute_type", first, second)
        guard case .value(let index) = second else {
            if second != .invalid {
                let type = self.type(of: second)?.code ?? "{NS,SS,L,BS,N,M,B,BOOL,NULL,S}"
                self.core.recordTypeError("attribute_type", type)
            }
            return .invalid
        }
        guard let code = self.core.substitutions.values[Int(index)].string else {
            self.recordTypeError("attribute_type", self.core.type(ofValue: index))
            return .invalid
        }
        guard let type = AttributeType(code: code) else {
            let types =
                self.core.isPartiQL
                ? "N,BS,L,B,NULL,M,S,SS,NS,BOOL"
                : self.core.kind == .condition
                    ? "S,SS,N,NS,B,BS,BOOL,NULL,L,M" : "B,NULL,SS,BOOL,L,BS,N,NS,S,M"
            self.core.recordError(
                .semantic,
                "Invalid attribute type name found; type: \(text(code)), valid types: {\(types)}"
            )
            return .invalid
        }
        return .attributeType(first, type)
    }
}

// MARK: - Checks of operands

extension ConditionParser {
    /// Returns an operand's type if it is known without an item.
    private func type(of operand: Operand) -> AttributeType? {
        switch operand {
        case .value(let index): self.core.type(ofValue: index)
        case .sizeOfPath, .sizeOfValue: .number
        case .truth: .bool
        case .path, .invalid: nil
        }
    }

    private mutating func recordTypeError(_ name: String, _ type: AttributeType?) {
        if let type { self.core.recordTypeError(name, type.code) }
    }

    /// Records an error if a path is compared with itself.
    private mutating func checkDistinct(_ name: String, _ one: Operand, _ two: Operand) {
        guard case .path(let first) = one, case .path(let second) = two,
            self.core.paths.areEqual(first, second)
        else { return }
        let description = self.core.paths.description(of: first)
        self.core.recordError(
            .semantic,
            "The first operand must be distinct from the remaining operands for this operator or "
                + "function; operator: \(name), first operand: \(description)"
        )
    }

    private mutating func checkComparison(
        _ comparator: Comparator,
        _ first: Operand,
        _ second: Operand
    ) {
        self.checkDistinct(comparator.rawValue, first, second)
        guard comparator.isOrdering else { return }
        self.checkOrdered(comparator.rawValue, first)
        self.checkOrdered(comparator.rawValue, second)
    }

    /// Records an error for an operand that is not a number, string or binary.
    private mutating func checkOrdered(_ name: String, _ operand: Operand) {
        guard let type = self.type(of: operand) else { return }
        if type != .number && type != .string && type != .binary { self.recordTypeError(name, type) }
    }

    /// Records an error for `BETWEEN` bounds that no value can satisfy.
    private mutating func checkBetween(_ value: Operand, _ low: Operand, _ high: Operand) {
        self.checkDistinct("BETWEEN", value, low)
        self.checkDistinct("BETWEEN", value, high)
        for operand in [value, low, high] { self.checkOrdered("BETWEEN", operand) }
        guard case .value(let lower) = low, case .value(let upper) = high else { return }
        let from = self.core.substitutions.values[Int(lower)]
        let to = self.core.substitutions.values[Int(upper)]
        let requirement: String
        if from.type != to.type {
            requirement = "same data type for lower and upper bounds"
        } else if from.order(against: to) == .greater {
            requirement = "upper bound to be greater than or equal to lower bound"
        } else {
            return
        }
        self.core.recordError(
            .semantic,
            "The BETWEEN operator requires \(requirement); lower bound operand: "
                + "AttributeValue: {\(Self.description(of: from))}, upper bound operand: "
                + "AttributeValue: {\(Self.description(of: to))}"
        )
    }

    /// Formats a scalar as DynamoDB does in errors: `N:1`.
    private static func description(of value: PackedValue) -> String {
        let content =
            switch value.unpacked() {
            case .number(let number): text(number.text)
            case .string(let string): text(string)
            case .binary(let bytes): text(Base64.encoded(bytes))
            case .null, .bool, .list, .map, .stringSet, .numberSet, .binarySet: ""
            }
        return "\(value.type.code):\(content)"
    }
}

/// The functions of conditions; their names are in small letters only.
enum ConditionFunction: CaseIterable {
    case attributeExists, attributeNotExists, attributeType, beginsWith, contains, size

    init?(_ name: ArraySlice<UInt8>) {
        // The lengths differ, so at most one name is compared.
        switch name.count {
        case 16: self = .attributeExists
        case 20: self = .attributeNotExists
        case 14: self = .attributeType
        case 11: self = .beginsWith
        case 8: self = .contains
        case 4: self = .size
        default: return nil
        }
        guard self.staticName.withUTF8Buffer({ $0.elementsEqual(name) }) else { return nil }
    }

    var name: String { self.staticName.description }

    private var staticName: StaticString {
        switch self {
        case .attributeExists: "attribute_exists"
        case .attributeNotExists: "attribute_not_exists"
        case .attributeType: "attribute_type"
        case .beginsWith: "begins_with"
        case .contains: "contains"
        case .size: "size"
        }
    }

    var operandCount: Int {
        switch self {
        case .attributeExists, .attributeNotExists, .size: 1
        case .attributeType, .beginsWith, .contains: 2
        }
    }
}
