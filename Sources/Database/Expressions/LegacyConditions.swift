public import DataModel

/// The `ComparisonOperator` of the legacy condition parameters.
public enum LegacyOperator: String, CaseIterable, Sendable {
    // In the order of DynamoDB's error message for an unknown operator.
    case isIn = "IN"
    case null = "NULL"
    case between = "BETWEEN"
    case less = "LT"
    case notContains = "NOT_CONTAINS"
    case equal = "EQ"
    case greater = "GT"
    case notNull = "NOT_NULL"
    case notEqual = "NE"
    case lessOrEqual = "LE"
    case beginsWith = "BEGINS_WITH"
    case greaterOrEqual = "GE"
    case contains = "CONTAINS"

    public var name: String { self.rawValue }

    /// How many values it takes.
    var valueCounts: ClosedRange<Int> {
        switch self {
        case .null, .notNull: 0...0
        case .between: 2...2
        case .isIn: 1...Int.max
        case .less, .notContains, .equal, .greater, .notEqual, .lessOrEqual, .beginsWith,
            .greaterOrEqual, .contains:
            1...1
        }
    }

    /// Whether the operator accepts values of a type, per ScyllaDB's tests against DynamoDB.
    func acceptsType(_ type: AttributeType) -> Bool {
        switch self {
        case .equal, .notEqual, .null, .notNull: true
        case .beginsWith: type == .string || type == .binary
        case .contains, .notContains:
            type == .string || type == .binary || type == .number || type == .bool || type == .null
        case .isIn, .between, .less, .greater, .lessOrEqual, .greaterOrEqual:
            type == .string || type == .binary || type == .number
        }
    }
}

/// One entry of `Expected`, `KeyConditions`, `QueryFilter` or `ScanFilter`.
public struct LegacyCondition: Equatable, Sendable {
    public var attribute: [UInt8]
    public var comparison: LegacyOperator
    public var values: [AttributeValue]

    public init(attribute: [UInt8], comparison: LegacyOperator, values: [AttributeValue]) {
        self.attribute = attribute
        self.comparison = comparison
        self.values = values
    }

    /// Rejects values that the operator does not accept, with DynamoDB's message.
    public func validate() throws(ExpressionError) {
        let invalid = "One or more parameter values were invalid: "
        guard self.comparison.valueCounts.contains(self.values.count) else {
            throw ExpressionError(
                "\(invalid)Invalid number of argument(s) for the \(self.comparison.name) "
                    + "ComparisonOperator"
            )
        }
        for value in self.values.dropFirst() where value.type != self.values[0].type {
            throw ExpressionError(
                "\(invalid)AttributeValues inside AttributeValueList must be of same type"
            )
        }
        for value in self.values where !self.comparison.acceptsType(value.type) {
            throw ExpressionError(
                "\(invalid)ComparisonOperator \(self.comparison.name) is not valid for "
                    + "\(value.type.code) AttributeValue type"
            )
        }
        guard self.comparison == .between else { return }
        let bounds = self.values.map { PackedValue($0) }
        if bounds[0].compare(to: bounds[1]) == .greater {
            throw ExpressionError(
                invalid + "The BETWEEN condition was provided a range where the lower bound is "
                    + "greater than the upper bound"
            )
        }
    }
}

/// The conditions of one legacy parameter, and `ConditionalOperator`.
public struct LegacyConditions: Equatable, Sendable {
    /// One for each attribute, checked.
    public var conditions: [LegacyCondition]
    /// `OR`: one of them suffices.
    public var isDisjunction: Bool

    /// A limit that DynamoDB does not document, needed because each condition is evaluated per
    /// item.
    public static let conditionsMax = 1_000
    /// The limit on all values; legacy `IN` allows more than an expression's 100 and uses binary
    /// search.
    public static let valuesMax = 10_000

    public var isWithinBounds: Bool {
        self.conditions.count <= Self.conditionsMax
            && self.conditions.reduce(0) { $0 + $1.values.count } <= Self.valuesMax
    }

    public init(_ conditions: [LegacyCondition], isDisjunction: Bool = false) {
        self.conditions = conditions
        self.isDisjunction = isDisjunction
    }
}

extension ConditionExpression {
    /// Converts legacy conditions to an expression tree, or returns nil if there are none.
    ///
    /// Unlike `NOT contains(…)`, DynamoDB's `NOT_CONTAINS` is false for a missing attribute.
    public convenience init?(_ legacy: LegacyConditions) {
        guard !legacy.conditions.isEmpty else { return nil }
        precondition(legacy.isWithinBounds, "checked by the decoder")
        var builder = LegacyConditionBuilder()
        let leaves = legacy.conditions.map { builder.addConditionNode($0) }
        let root = builder.buildBalancedTree(leaves[...], isDisjunction: legacy.isDisjunction)
        self.init(
            nodes: builder.nodes,
            lists: [],
            paths: builder.paths,
            values: builder.values,
            root: Int(root)
        )
    }
}

/// Builds a condition's tree without a text.
private struct LegacyConditionBuilder {
    var nodes: [ConditionNode] = []
    var paths = DocumentPathTable()
    var values: [PackedValue] = []

    private mutating func addNode(_ node: ConditionNode) -> UInt16 {
        self.nodes.append(node)
        return UInt16(self.nodes.count - 1)
    }

    /// A balanced tree, so that evaluation does not recurse as deep as there are conditions.
    mutating func buildBalancedTree(_ leaves: ArraySlice<UInt16>, isDisjunction: Bool) -> UInt16 {
        guard leaves.count > 1 else { return leaves[leaves.startIndex] }
        let middle = leaves.startIndex + leaves.count / 2
        let left = self.buildBalancedTree(leaves[..<middle], isDisjunction: isDisjunction)
        let right = self.buildBalancedTree(leaves[middle...], isDisjunction: isDisjunction)
        return self.addNode(isDisjunction ? .or(left, right) : .and(left, right))
    }

    mutating func addConditionNode(_ condition: LegacyCondition) -> UInt16 {
        let path = self.paths.beginPath(with: condition.attribute)
        let start = self.values.count
        self.values += condition.values.map { PackedValue($0) }
        let subject = Operand.path(path)
        let first = Operand.value(UInt32(start))
        switch condition.comparison {
        case .equal: return self.addNode(.compare(.equal, subject, first))
        case .notEqual: return self.addNode(.compare(.notEqual, subject, first))
        case .less: return self.addNode(.compare(.less, subject, first))
        case .lessOrEqual: return self.addNode(.compare(.lessOrEqual, subject, first))
        case .greater: return self.addNode(.compare(.greater, subject, first))
        case .greaterOrEqual: return self.addNode(.compare(.greaterOrEqual, subject, first))
        case .null: return self.addNode(.attributeNotExists(path))
        case .notNull: return self.addNode(.attributeExists(path))
        case .beginsWith: return self.addNode(.beginsWith(subject, first))
        case .contains: return self.addNode(.contains(subject, first))
        case .notContains:
            let contains = self.addNode(.contains(subject, first))
            let lacks = self.addNode(.not(contains))
            return self.addNode(.and(self.addNode(.attributeExists(path)), lacks))
        case .between:
            return self.addNode(.between(subject, first, .value(UInt32(start + 1))))
        case .isIn:
            self.values[start...].sort { $0.compare(to: $1) == .less }
            let count = UInt16(condition.values.count)
            return self.addNode(.isAmong(path, start: UInt16(start), count: count))
        }
    }
}
