import HTTP

/// How an operation words its refusals.
///
/// Since June 2026 the service's front end for single writes counts what it finds itself, as
/// `1 validation error detected: …`, where it used to say the sentence alone; reads and batches
/// still do. What the storage nodes find (keys, sizes, paths) is told as ever. Source: the captures
/// of nubo-db/dynamodb-conformance and paritysuite/dynamodb-conformance, June to October 2026.
enum ValidationStyle: Sendable {
    /// PutItem, UpdateItem and DeleteItem.
    case counted
    /// TransactWriteItems and TransactGetItems: the newer words, without the count.
    case uncounted
    /// All others.
    case plain

    func error(_ message: String) -> ServiceError {
        self == .counted ? .counted(message) : .validation(message)
    }
}

extension ServiceError {
    /// What the service says of most parameters that do not fit.
    public static func invalid(_ message: String) -> ServiceError {
        .validation(AttributeReader.invalid + message)
    }
}

/// The first rule that an attribute's value breaks.
struct AttributeProblem: Equatable, Sendable {
    /// Which of the service's layers finds it.
    enum Layer: Sendable {
        /// A value without a type, or with two: never counted.
        case shape
        case content
        /// Told alone even of an expression's value.
        case number
        /// Told alone even of an expression's value.
        case nesting
    }

    var text: String
    var layer: Layer = .content

    /// The refusal when the value is an attribute of an item or key.
    func error(_ style: ValidationStyle) -> ServiceError {
        self.layer == .shape ? .validation(self.text) : style.error(self.text)
    }

    /// The refusal when the value is that of a placeholder.
    func error(of placeholder: [UInt8], _ style: ValidationStyle) -> ServiceError {
        // Of values that cannot exist writes and transactions do not say whose they are.
        guard self.layer == .shape || self.layer == .content && style == .plain else {
            return style.error(self.text)
        }
        let text =
            "ExpressionAttributeValues contains invalid value: \(self.text) for key "
            + String(decoding: placeholder, as: UTF8.self)
        return .validation(text)
    }
}
