public import DataModel
import JSON
import Primitives

/// The attribute type to which a column's values are converted.
public enum ColumnType: String, CaseIterable, Sendable {
    case string, number, boolean, binary
    /// Text is parsed as JSON into maps, lists and scalars.
    case json
    /// A list, map or set as the DynamoDB console exports it; other text stays a string.
    case dynamoDBJSON = "dynamodb-json"
    /// A list of strings or of numbers, or its JSON, becomes a set.
    case set
    /// The value keeps the type that it has in the file.
    case any
    /// The column is omitted, but templates can still use it.
    case skip

    /// Maps the uppercase first word of an SQL type; nil if it is unknown.
    init?(declared name: String) {
        switch name {
        case "INT", "INTEGER", "TINYINT", "SMALLINT", "MEDIUMINT", "BIGINT", "INT2", "INT4", "INT8",
            "SERIAL", "SMALLSERIAL", "BIGSERIAL", "NUMERIC", "DECIMAL", "REAL", "FLOAT", "FLOAT4",
            "FLOAT8", "DOUBLE", "YEAR":
            self = .number
        case "BOOL", "BOOLEAN": self = .boolean
        case "JSON", "JSONB": self = .json
        case "BYTEA", "BLOB", "TINYBLOB", "MEDIUMBLOB", "LONGBLOB", "BINARY", "VARBINARY",
            "GEOMETRY":
            self = .binary
        case "TEXT", "CHAR", "CHARACTER", "VARCHAR", "NCHAR", "NVARCHAR", "CLOB": self = .string
        default: return nil
        }
    }

    public init(_ type: ScalarKeyType) {
        self = type == .number ? .number : type == .binary ? .binary : .string
    }

    var keyType: ScalarKeyType? {
        [.string: .string, .number: .number, .binary: .binary][self]
    }

    /// Converts a value after applying `--decimal` to the text of a number.
    func convertValue(_ value: AttributeValue, decimal: UInt8?) throws(RowRejection)
        -> AttributeValue?
    {
        guard self == .number, let decimal, case .string(let text) = value else {
            return try self.convertValue(value)
        }
        let digits = CSVValue.trimmed(text[...])
        guard let plain = CSVValue.removingThousandsSeparators(digits, decimal: decimal) else {
            throw RowRejection("not a number", found: String(utf8: text.prefix(60)))
        }
        return try self.convertValue(.string(Array(plain)))
    }

    /// Converts a value; nil if the attribute should be omitted.
    func convertValue(_ value: AttributeValue) throws(RowRejection) -> AttributeValue? {
        switch (self, value) {
        case (.skip, _): return nil
        case (.string, .string(let text)), (.any, .string(let text)), (.string, .binary(let text)):
            guard text.allSatisfy({ $0 < 0x80 }) || String(validating: text, as: UTF8.self) != nil
            else { throw RowRejection("not UTF-8 text") }
            return .string(text)
        case (.any, _), (_, .null), (.number, .number), (.boolean, .bool), (.binary, .binary),
            (.set, .stringSet), (.set, .numberSet), (.set, .binarySet):
            return value
        case (.string, _):
            return .string(AttributeTextTemplate.scalarText(of: value) ?? value.plain.serialized())
        case (_, .string([])): return nil
        case (_, .string(let text)) where self != .binary && CSVValue.isConsoleNull(text[...]):
            return .null
        case (.number, .string(let text)):
            let digits = CSVValue.trimmed(text[...])
            return digits.isEmpty ? nil : try .parseNumber(Array(digits))
        case (.number, .bool(let isTrue)): return isTrue ? 1 : 0
        case (.boolean, _):
            let word = String(utf8: AttributeTextTemplate.scalarText(of: value)?.prefix(20) ?? [])
                .lowercased()
            // The last two of each list are MySQL `BIT` values.
            if ["true", "t", "yes", "y", "1", "01", "\u{1}"].contains(word) { return true }
            if ["false", "f", "no", "n", "0", "00", "\0"].contains(word) { return false }
            throw RowRejection("neither true nor false", found: word)
        case (.binary, .string(let text)):
            let bytes = try? text.withUnsafeBytes { try Base64.decode($0) }
            guard let bytes else { throw RowRejection("not base64") }
            return .binary(bytes)
        case (.json, .string(let text)), (.set, .string(let text)):
            guard let json = try? JSONValue(parsing: text) else {
                throw RowRejection("not JSON", found: String(utf8: text.prefix(60)))
            }
            let parsed = try AttributeValue(plain: json)
            return self == .json ? parsed : try Self.convertListToSet(parsed)
        case (.dynamoDBJSON, .string(let text)):
            return CSVValue.parseAWSConsoleCollection(text[...]) ?? value
        case (.json, _), (.dynamoDBJSON, _): return value
        case (.set, _): return try Self.convertListToSet(value)
        case (.number, _), (.binary, _):
            throw RowRejection("not of type \(self.rawValue)", found: value.type.code)
        }
    }

    /// Converts a list to a set; nil for an empty list, since sets cannot be empty.
    private static func convertListToSet(_ value: AttributeValue) throws(RowRejection)
        -> AttributeValue?
    {
        guard case .list(let elements) = value else { throw RowRejection("not a list") }
        var (strings, numbers) = (Set<[UInt8]>(), Set<DecimalNumber>())
        for element in elements {
            switch element {
            case .string(let text) where numbers.isEmpty: strings.insert(text)
            case .number(let number) where strings.isEmpty: numbers.insert(number)
            default: throw RowRejection("neither a list of strings nor one of numbers")
            }
        }
        if !strings.isEmpty { return .stringSet(AttributeValue.sortedUnique(Array(strings))) }
        return numbers.isEmpty ? nil : .numberSet(AttributeValue.sortedUnique(Array(numbers)))
    }
}
