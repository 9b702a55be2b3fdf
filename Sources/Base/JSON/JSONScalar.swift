/// A type that converts directly to and from a ``JSONValue``, without an encoder or decoder.
protocol JSONScalar {
    static var shape: JSONTypeSchema { get }
    init?(json: JSONValue)
    var json: JSONValue { get }
}

/// The scalar types, by identity.
///
/// A failed cast to a protocol scans every conformance in the binary, once for each type. A process
/// codes hundreds of types in its first seconds.
private let scalarTypes: Set<ObjectIdentifier> = {
    let types: [Any.Type] = [
        Int.self, Int8.self, Int16.self, Int32.self, Int64.self, UInt.self, UInt8.self, UInt16.self,
        UInt32.self, UInt64.self, Double.self, String.self, Bool.self, JSONValue.self,
    ]
    return Set(types.map { ObjectIdentifier($0) })
}()

func isJSONScalar(_ type: Any.Type) -> Bool { scalarTypes.contains(ObjectIdentifier(type)) }

extension JSONScalar where Self: FixedWidthInteger {
    static var shape: JSONTypeSchema { .integer(min: Int64(Self.min), max: UInt64(Self.max)) }
    var json: JSONValue { .integer(self) }

    init?(json: JSONValue) {
        guard let text = json.numberText else { return nil }
        self.init(text)
    }
}

extension Int: JSONScalar {}
extension Int8: JSONScalar {}
extension Int16: JSONScalar {}
extension Int32: JSONScalar {}
extension Int64: JSONScalar {}
extension UInt: JSONScalar {}
extension UInt8: JSONScalar {}
extension UInt16: JSONScalar {}
extension UInt32: JSONScalar {}
extension UInt64: JSONScalar {}

extension Double: JSONScalar {
    static var shape: JSONTypeSchema { .number }
    var json: JSONValue {
        guard self.isFinite else { return .null }
        let text = self.description
        return .number(text.hasSuffix(".0") ? String(text.dropLast(2)) : text)
    }

    init?(json: JSONValue) {
        guard let value = json.numberText.flatMap(Double.init), value.isFinite else { return nil }
        self = value
    }
}

extension String: JSONScalar {
    static var shape: JSONTypeSchema { .string }
    var json: JSONValue { .string(self) }

    init?(json: JSONValue) {
        guard let value = json.string else { return nil }
        self = value
    }
}

extension Bool: JSONScalar {
    static var shape: JSONTypeSchema { .boolean }
    var json: JSONValue { .bool(self) }

    init?(json: JSONValue) {
        guard let value = json.bool else { return nil }
        self = value
    }
}

/// A coder of this module, which passes a ``JSONScalar`` through without calling its coding.
protocol JSONValueCoderMarker {}

/// A property of this type holds free-form JSON, such as a DynamoDB item.
///
/// Other coders, such as Foundation's, see its text as one string. That preserves the order of
/// members and the digits of numbers.
extension JSONValue: JSONScalar, Codable {
    static var shape: JSONTypeSchema { .any }
    var json: JSONValue { self }

    init?(json: JSONValue) { self = json }

    public init(from decoder: any Decoder) throws {
        guard decoder is any JSONValueCoderMarker else {
            self = try JSONValue(parsing: Array(String(from: decoder).utf8))
            return
        }
        self = try decoder.singleValueContainer().decode(JSONValue.self)
    }

    public func encode(to encoder: any Encoder) throws {
        guard encoder is any JSONValueCoderMarker else {
            return try String(decoding: self.serialized(), as: UTF8.self).encode(to: encoder)
        }
        var container = encoder.singleValueContainer()
        try container.encode(self)
    }
}

/// An enum that is written as one of a fixed set of strings.
public protocol JSONEnum: Codable, CaseIterable, RawRepresentable<String>, Sendable {}

extension JSONEnum {
    public static var names: [String] { self.allCases.map(\.rawValue) }
}

/// The type of an ``OmitIfNil`` property, whatever it wraps.
public protocol OmitIfNilMarker {}

/// Marks an optional property whose member is left out when it is nil, instead of being `null`.
@propertyWrapper public struct OmitIfNil<Value: Codable>: Codable, OmitIfNilMarker {
    public var wrappedValue: Value?

    public init(wrappedValue: Value?) { self.wrappedValue = wrappedValue }

    public init(from decoder: any Decoder) throws { self.wrappedValue = try Value?(from: decoder) }

    public func encode(to encoder: any Encoder) throws { try self.wrappedValue.encode(to: encoder) }
}

extension OmitIfNil: Sendable where Value: Sendable {}
extension OmitIfNil: Equatable where Value: Equatable {}
