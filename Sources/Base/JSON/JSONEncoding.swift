extension JSONValue {
    /// Encodes a value as a tree.
    ///
    /// Members keep their declared order, and a dictionary's keys are sorted. A nil property
    /// becomes `null`, unless it is marked ``OmitIfNil``.
    public init<Value: Encodable>(encoding value: Value) {
        if Value.self == [[UInt64]].self, let rows = value as? [[UInt64]] {
            // Nodes report histograms every second. A dynamic cast per number would stall them.
            self = .array(rows.map { .array($0.map(\.json)) })
            return
        }
        if isJSONScalar(Value.self), let scalar = value as? any JSONScalar {
            self = scalar.json
            return
        }
        let encoder = JSONValueEncoder()
        do {
            try value.encode(to: encoder)
        } catch {
            preconditionFailure("\(type(of: value)) cannot be encoded: \(error)")
        }
        guard let members = encoder.members, value is any DictionaryTypeMarker else {
            self = encoder.value
            return
        }
        self = .object(members.sorted { $0.name < $1.name })
    }
}

private protocol DictionaryTypeMarker {}
extension Dictionary: DictionaryTypeMarker {}

/// Builds one value of the tree, and serves as its array or single-value container.
private final class JSONValueEncoder: Encoder, JSONValueCoderMarker, UnkeyedEncodingContainer,
    SingleValueEncodingContainer
{
    var members: [JSONValue.Member]?
    private var elements: [JSONValue]?
    private var single = JSONValue.null

    var value: JSONValue {
        self.members.map(JSONValue.object) ?? self.elements.map(JSONValue.array) ?? self.single
    }
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }
    var count: Int { self.elements?.count ?? 0 }

    func container<Key: CodingKey>(keyedBy: Key.Type) -> KeyedEncodingContainer<Key> {
        // Several values can add their members to one object.
        if self.members == nil { self.members = [] }
        return KeyedEncodingContainer(JSONObjectEncoder(encoder: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        self.elements = []
        return self
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { self }
    func encodeNil() { self.encode(JSONValue.null) }

    func encode(_ value: some Encodable) {
        let json = JSONValue(encoding: value)
        if self.elements == nil { self.single = json } else { self.elements?.append(json) }
    }

    func nestedContainer<Key: CodingKey>(keyedBy: Key.Type) -> KeyedEncodingContainer<Key> {
        trapUnsupportedContainer()
    }
    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { trapUnsupportedContainer() }
    func superEncoder() -> any Encoder { trapUnsupportedContainer() }
}

private struct JSONObjectEncoder<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let encoder: JSONValueEncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) { self.encode(JSONValue.null, forKey: key) }

    func encode(_ value: some Encodable, forKey key: Key) {
        let json = JSONValue(encoding: value)
        if json == .null, value is any OmitIfNilMarker { return }
        self.encoder.members?.append(JSONValue.Member(key.stringValue, json))
    }

    // The standard library's versions of these would leave out a nil member.
    func encodeIfPresent(_ value: (some Encodable)?, forKey key: Key) {
        self.encode(value, forKey: key)
    }
    func encodeIfPresent(_ value: Bool?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: String?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: Double?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: Int?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: Int8?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: Int16?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: Int32?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: Int64?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: UInt?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: UInt8?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: UInt16?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: UInt32?, forKey key: Key) { self.encode(value, forKey: key) }
    func encodeIfPresent(_ value: UInt64?, forKey key: Key) { self.encode(value, forKey: key) }

    func nestedContainer<Nested: CodingKey>(
        keyedBy: Nested.Type,
        forKey: Key
    ) -> KeyedEncodingContainer<Nested> { trapUnsupportedContainer() }
    func nestedUnkeyedContainer(forKey: Key) -> any UnkeyedEncodingContainer {
        trapUnsupportedContainer()
    }
    func superEncoder() -> any Encoder { trapUnsupportedContainer() }
    func superEncoder(forKey: Key) -> any Encoder { trapUnsupportedContainer() }
}

/// Traps, because only classes and enums with associated values need these containers.
func trapUnsupportedContainer() -> Never {
    preconditionFailure("nested containers are not supported; declare a nested struct")
}
