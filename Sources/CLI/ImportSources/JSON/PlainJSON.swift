public import DataModel
public import JSON
import Primitives

/// Converts values to and from plain JSON, which has no type descriptors, sets or binary values.
extension AttributeValue {
    init(plain json: JSONValue) throws(RowRejection) {
        switch json {
        case .null: self = .null
        case .bool(let value): self = .bool(value)
        case .string(let text): self = .string(Array(text.utf8))
        case .number(let text): self = try .parseNumber(Array(text.utf8))
        case .array(let elements): self = .list(try elements.map(AttributeValue.init(plain:)))
        case .object(let members):
            let entries = try members.map { member throws(RowRejection) in
                guard !member.name.isEmpty else { throw RowRejection("a member without a name") }
                return (name: Array(member.name.utf8), value: try Self(plain: member.value))
            }
            self = .map(AttributeMap(entries))
        }
    }

    static func parseNumber(_ text: [UInt8]) throws(RowRejection) -> AttributeValue {
        do throws(NumberError) { return .number(try DecimalNumber(text: text)) } catch {
            let reason =
                error == .malformed ? "not a number" : "a number that DynamoDB cannot store"
            throw RowRejection(reason, found: String(utf8: text.prefix(60)))
        }
    }

    /// Sets become lists, and bytes base 64.
    public var plain: JSONValue {
        switch self {
        case .null: .null
        case .bool(let value): .bool(value)
        case .string(let text): .string(String(utf8: text))
        case .number(let number): .number(number.description)
        case .binary(let bytes): .string(String(utf8: Base64.encoded(bytes)))
        case .list(let elements): .array(elements.map(\.plain))
        case .map(let map):
            .object(map.entries.map { .init(String(utf8: $0.name), $0.value.plain) })
        case .stringSet(let members): .array(members.map { Self.string($0).plain })
        case .numberSet(let members): .array(members.map { Self.number($0).plain })
        case .binarySet(let members): .array(members.map { Self.binary($0).plain })
        }
    }
}
