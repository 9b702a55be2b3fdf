public import JSON

/// A type with a zero or empty value, which ``ZeroIfAbsent`` leaves out.
public protocol ZeroInitializable: Codable, Equatable, Sendable {
    init()
}

extension Bool: ZeroInitializable {}
extension Int64: ZeroInitializable {}
extension UInt64: ZeroInitializable {}
extension [String]: ZeroInitializable {}

/// Marks a member of a request that is false, zero or empty when it is absent.
@propertyWrapper
public struct ZeroIfAbsent<Value: ZeroInitializable>: Codable, Equatable, Sendable,
    OmitIfNilMarker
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
