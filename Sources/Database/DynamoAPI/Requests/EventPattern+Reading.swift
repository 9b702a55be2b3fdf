import DataModel
import JSON

extension EventPattern {
    /// Parses and validates a pattern.
    init(parsing text: String) throws(ServiceError) {
        guard let value = try? JSONValue(parsing: Array(text.utf8)), value.members != nil,
            case .map(let members)? = value.toAttributeValue(depth: 0)
        else { throw .invalidTrigger("Invalid filter pattern definition: \(text)") }
        self.init(text, members)
        if let problem = self.validationError {
            throw .invalidTrigger("Invalid filter pattern definition: \(problem)")
        }
    }
}

extension JSONValue {
    private static let depthMax = 16

    /// Converts the JSON to an attribute value, or returns nil if it is too deep or has an invalid
    /// number.
    fileprivate func toAttributeValue(depth: Int) -> AttributeValue? {
        guard depth < Self.depthMax else { return nil }
        switch self {
        case .null: return .null
        case .bool(let value): return .bool(value)
        case .number(let text): return (try? DecimalNumber(text: text)).map { .number($0) }
        case .string(let text): return .string(Array(text.utf8))
        case .array(let elements):
            let values = elements.compactMap { $0.toAttributeValue(depth: depth + 1) }
            return values.count == elements.count ? .list(values) : nil
        case .object(let members):
            var map = AttributeMap()
            for member in members {
                guard let value = member.value.toAttributeValue(depth: depth + 1) else {
                    return nil
                }
                map[Array(member.name.utf8)] = value
            }
            return .map(map)
        }
    }
}
