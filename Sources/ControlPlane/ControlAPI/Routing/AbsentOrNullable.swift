/// Marks a property whose member can be either absent or `null`; nil means absent.
@propertyWrapper public struct AbsentOrNullable<Value: Codable & Sendable>: Codable, Sendable {
    public var wrappedValue: Value?

    public init(wrappedValue: Value?) { self.wrappedValue = wrappedValue }
}

// Synthesized conformances prefer these overloads to the generic ones.
extension KeyedDecodingContainer {
    public func decode<Value>(_: AbsentOrNullable<Value>.Type, forKey key: Key) throws
        -> AbsentOrNullable<Value>
    {
        guard self.contains(key) else { return AbsentOrNullable(wrappedValue: nil) }
        return AbsentOrNullable(wrappedValue: .some(try self.decode(Value.self, forKey: key)))
    }
}

extension KeyedEncodingContainer {
    public mutating func encode<Value>(_ member: AbsentOrNullable<Value>, forKey key: Key) throws {
        if let value = member.wrappedValue { try self.encode(value, forKey: key) }
    }
}
