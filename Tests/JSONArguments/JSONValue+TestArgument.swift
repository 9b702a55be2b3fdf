public import JSON
public import Testing

/// Lets a parameterized test take a `JSONValue`, by importing this module.
///
/// The testing library identifies arguments with Foundation's encoder, which `JSONValue` does not
/// support.
extension JSONValue: CustomTestArgumentEncodable {
    public func encodeTestArgument(to encoder: some Encoder) throws {
        try String(decoding: self.serialized(), as: UTF8.self).encode(to: encoder)
    }
}

extension Optional: @retroactive CustomTestArgumentEncodable where Wrapped == JSONValue {
    public func encodeTestArgument(to encoder: some Encoder) throws {
        try (self?.serialized() ?? []).encode(to: encoder)
    }
}
