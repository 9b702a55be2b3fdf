import JSON

/// The type that DynamoDB's model requires for a request member.
enum ExpectedJSONType: Sendable {
    case string
    case boolean
    case integer
    case long
    case blob
    case list
    /// A map to values of this Java class.
    case map(of: String)
    /// A structure that is a list's element or a map's value.
    case valueStructure(String)
    /// A structure that is a member of another.
    case fieldStructure(String)
}

/// The JSON type that a request member actually has.
enum ActualJSONType: String, Sendable {
    case isTrue = "TRUE"
    case isFalse = "FALSE"
    case null = "NULL"
    case string = "STRING"
    case integer = "NUMBER"
    case decimal = "DECIMAL"
    case array, object
}

/// DynamoDB's SerializationException messages for members of the wrong type.
///
/// The source is dynalite's test suite, which was run against DynamoDB.
enum JSONTypeMismatch {
    static let namespace = "com.amazonaws.dynamodb.v20120810."

    static func makeError(expected: ExpectedJSONType, found: ActualJSONType) -> ServiceError {
        ServiceError(.serialization, self.errorMessage(expected: expected, found: found))
    }

    private static func errorMessage(expected: ExpectedJSONType, found: ActualJSONType) -> String {
        switch expected {
        case .string: self.scalarMessage(typeName: "String", found: found)
        case .integer: self.scalarMessage(typeName: "Integer", found: found)
        case .long: self.scalarMessage(typeName: "Long", found: found)
        case .boolean:
            found == .string
                ? "Unexpected token received from parser"
                : self.scalarMessage(typeName: "Boolean", found: found)
        case .blob:
            switch found {
            case .array: "Unrecognized collection type class java.nio.ByteBuffer"
            case .object: self.structureFound
            case .isTrue, .isFalse, .null, .string, .integer, .decimal:
                "only base-64-encoded strings are convertible to bytes"
            }
        case .list: found == .object ? self.structureFound : "Unexpected field type"
        // DynamoDB returns an empty message for a map of lists.
        case .map(let element) where found == .array && element.hasPrefix("java.util.List"): ""
        case .map(let element):
            found == .array
                ? "Unrecognized collection type java.util.Map<java.lang.String, \(element)>"
                : "Unexpected field type"
        case .valueStructure(let name):
            found == .array
                ? "Unrecognized collection type class \(self.namespace)\(name)"
                : "Unexpected value type in payload"
        case .fieldStructure(let name):
            found == .array
                ? "Unrecognized collection type class \(self.namespace)\(name)"
                : "Unexpected field type"
        }
    }

    private static let structureFound = "Start of structure or map found where not expected"

    private static func scalarMessage(typeName name: String, found: ActualJSONType) -> String {
        switch found {
        case .isTrue, .isFalse, .integer, .decimal, .string, .null:
            "\(found.rawValue)_VALUE cannot be converted to \(name)"
        // DynamoDB returns an empty message here.
        case .array: ""
        case .object: self.structureFound
        }
    }
}

extension ServiceError {
    /// Creates the error for a body that is not valid JSON.
    init(_ error: JSONError) {
        let what = error.reason.rawValue
        self.init(.serialization, "Invalid JSON at byte \(error.offset): \(what)")
    }
}
