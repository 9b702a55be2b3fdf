import HTTP

/// The format of an operation's validation errors.
///
/// Since June 2026, DynamoDB's front end prefixes its errors for single-item writes with `1
/// validation error detected: `. Reads and batches have no prefix, nor do errors from the storage
/// nodes (keys, sizes, paths).
///
/// The sources are the captures of nubo-db/dynamodb-conformance and
/// paritysuite/dynamodb-conformance, June to October 2026.
enum ValidationErrorFormat: Sendable {
    /// PutItem, UpdateItem and DeleteItem.
    case counted
    /// TransactWriteItems and TransactGetItems, which use the newer messages without the prefix.
    case uncounted
    /// All others.
    case plain

    func makeError(_ message: String) -> ServiceError {
        self == .counted ? .singleValidationError(message) : .validation(message)
    }
}

extension ServiceError {
    /// Returns a validation error with the prefix "One or more parameter values were invalid".
    public static func invalidParameter(_ message: String) -> ServiceError {
        .validation(AttributeReader.invalid + message)
    }
}

/// The first rule that an attribute's value breaks.
struct AttributeViolation: Equatable, Sendable {
    /// The DynamoDB validation layer that detects a violation.
    enum ValidationStage: Sendable {
        /// A value with no type or several types, whose error never has the count prefix.
        case shape
        case content
        /// An invalid number, whose error never names the expression placeholder.
        case number
        /// Excessive nesting, whose error never names the expression placeholder.
        case nesting
        /// More members than fit in an item, whose error never has the count prefix.
        case size
    }

    var text: String
    var layer: ValidationStage = .content

    /// Returns the error for an attribute of an item or key.
    func makeError(_ style: ValidationErrorFormat) -> ServiceError {
        let hasPrefix = self.layer != .shape && self.layer != .size
        return hasPrefix ? style.makeError(self.text) : .validation(self.text)
    }

    /// Returns the error for an expression attribute value.
    func makeError(of placeholder: [UInt8], _ style: ValidationErrorFormat) -> ServiceError {
        // For invalid content, writes and transactions do not name the placeholder.
        guard self.layer == .shape || self.layer == .content && style == .plain else {
            return style.makeError(self.text)
        }
        let text =
            "ExpressionAttributeValues contains invalid value: \(self.text) for key "
            + String(decoding: placeholder, as: UTF8.self)
        return .validation(text)
    }
}
