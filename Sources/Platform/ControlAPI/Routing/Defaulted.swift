public import JSON

/// A type with a zero or empty value, which ``Defaulted`` leaves out.
public protocol ZeroValued: Codable, Equatable, Sendable {
    init()
}

extension Bool: ZeroValued {}
extension Int64: ZeroValued {}
extension UInt64: ZeroValued {}
extension [String]: ZeroValued {}

/// Marks a member of a request that is false, zero or empty when it is absent.
@propertyWrapper
public struct Defaulted<Value: ZeroValued>: Codable, Equatable, Sendable,
    OmittedWhenNil
{
    public var wrappedValue: Value

    public init(wrappedValue: Value) { self.wrappedValue = wrappedValue }

    public init(from decoder: any Decoder) throws {
        self.wrappedValue = try Value?(from: decoder) ?? Value()
    }

    public func encode(to encoder: any Encoder) throws {
        try (self.wrappedValue == Value() ? nil : self.wrappedValue).encode(to: encoder)
    }
}
