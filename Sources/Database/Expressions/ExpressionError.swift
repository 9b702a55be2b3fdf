/// An invalid expression, with the message of DynamoDB's `ValidationException`.
///
/// The message includes the prefix `Invalid XExpression: ` where DynamoDB has one. Messages were
/// compared with public records of its responses: SDK issue trackers and other emulators' test
/// suites.
public struct ExpressionError: Error, Equatable, Sendable {
    public var message: String

    public init(_ message: String) { self.message = message }
}

/// The request parameter that an expression was given in; it names the parameter in error texts.
public enum ExpressionKind: UInt8, Sendable {
    case condition, filter, keyCondition, projection, update, searchCondition

    /// Whether the grammar is that of conditions.
    var isConditional: Bool { self != .projection && self != .update }

    /// The parameter's name in requests and error texts.
    public var label: String {
        switch self {
        case .condition: "ConditionExpression"
        case .filter: "FilterExpression"
        case .keyCondition: "KeyConditionExpression"
        case .projection: "ProjectionExpression"
        case .update: "UpdateExpression"
        case .searchCondition: "SearchConditionExpression"
        }
    }
}

/// DynamoDB's documented bounds on expressions, and ours on the parser's stack.
public enum ExpressionLimits {
    /// Bytes of one expression.
    public static let textBytesMax = 4096
    /// Operators and functions in one expression.
    public static let operatorsMax = 300
    /// Operands on the right of `IN`.
    static let inOperandsMax = 100
    /// Bytes of a `#name` or `:value` token, with its first character.
    static let substitutionBytesMax = 255
    /// Elements of one document path; items cannot nest deeper.
    static let pathElementsMax = 32
    /// The lowest list index that is rejected.
    static let listIndexEnd: UInt64 = 4_294_967_295
    /// Parentheses, calls and negations open at once.
    ///
    /// Each level that is not redundant needs an operator, so an expression within `operatorsMax`
    /// stays below this.
    static let depthMax = 320
}
