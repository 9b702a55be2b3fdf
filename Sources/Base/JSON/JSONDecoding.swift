/// A JSON value that does not fit the type that it is decoded as.
public struct JSONDecodingError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The value's location, such as `regions[0].name`; empty for the whole document.
    public var path: String
    /// A description of the mismatch, such as `is missing`.
    public var problem: String

    public init(_ problem: String, at path: String = "") {
        self.problem = problem
        self.path = path
    }

    public var description: String {
        (self.path.isEmpty ? "the body" : "\"\(self.path)\"") + " " + self.problem
    }

    fileprivate func prependingPath(_ step: String) -> JSONDecodingError {
        let separator = self.path.isEmpty || self.path.hasPrefix("[") ? "" : "."
        return JSONDecodingError(self.problem, at: step + separator + self.path)
    }
}

extension JSONValue {
    /// Decodes the tree, ignoring members that the type does not declare.
    ///
    /// A missing member is an error unless its property is optional.
    public func decoded<Value: Decodable>(
        as type: Value.Type = Value.self
    ) throws(JSONDecodingError) -> Value {
        if type == [[UInt64]].self, let rows = self.integerRows, let value = rows as? Value {
            return value
        }
        if isJSONScalar(type), let scalar = type as? any JSONScalar.Type {
            guard let value = scalar.init(json: self) as? Value else {
                throw JSONDecodingError("must be \(scalar.shape.expectation)")
            }
            return value
        }
        do {
            return try Value(from: JSONValueDecoder(value: self))
        } catch let mismatch as JSONDecodingError {
            throw mismatch
        } catch {
            throw JSONDecodingError("must be \(JSONTypeSchema(of: type).expectation)")
        }
    }

    /// Decodes a histogram without a dynamic cast per number; nil if the value is something else.
    private var integerRows: [[UInt64]]? {
        guard let elements = self.array else { return nil }
        var rows: [[UInt64]] = []
        for element in elements {
            guard let cells = element.array else { return nil }
            let row = cells.compactMap(UInt64.init(json:))
            guard row.count == cells.count else { return nil }
            rows.append(row)
        }
        return rows
    }
}

private struct JSONValueDecoder: Decoder, JSONValueCoderMarker, SingleValueDecodingContainer {
    let value: JSONValue
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard self.value.members != nil else { throw JSONDecodingError("must be an object") }
        return KeyedDecodingContainer(JSONObjectDecoder(object: self.value))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard let elements = self.value.array else { throw JSONDecodingError("must be an array") }
        return JSONArrayDecoder(elements: elements)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { self.value == .null }
    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try self.value.decoded() }
}

private struct JSONObjectDecoder<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let object: JSONValue
    var codingPath: [any CodingKey] { [] }
    var allKeys: [Key] { (self.object.members ?? []).compactMap { Key(stringValue: $0.name) } }

    func contains(_ key: Key) -> Bool { self.object[key.stringValue] != nil }
    func decodeNil(forKey key: Key) -> Bool { self.object[key.stringValue] == .null }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        let member = self.object[key.stringValue]
        guard member != nil || type is any OmitIfNilMarker.Type else {
            throw JSONDecodingError("is missing", at: key.stringValue)
        }
        do throws(JSONDecodingError) {
            return try (member ?? .null).decoded()
        } catch {
            throw error.prependingPath(key.stringValue)
        }
    }

    func nestedContainer<Nested: CodingKey>(
        keyedBy: Nested.Type,
        forKey: Key
    ) -> KeyedDecodingContainer<Nested> { trapUnsupportedContainer() }
    func nestedUnkeyedContainer(forKey: Key) -> any UnkeyedDecodingContainer {
        trapUnsupportedContainer()
    }
    func superDecoder() -> any Decoder { trapUnsupportedContainer() }
    func superDecoder(forKey: Key) -> any Decoder { trapUnsupportedContainer() }
}

private struct JSONArrayDecoder: UnkeyedDecodingContainer {
    let elements: [JSONValue]
    var currentIndex = 0
    var codingPath: [any CodingKey] { [] }
    var count: Int? { self.elements.count }
    var isAtEnd: Bool { self.currentIndex == self.elements.count }

    mutating func decodeNil() -> Bool {
        guard !self.isAtEnd, self.elements[self.currentIndex] == .null else { return false }
        self.currentIndex += 1
        return true
    }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        guard !self.isAtEnd else { throw JSONDecodingError("has too few elements") }
        defer { self.currentIndex += 1 }
        do throws(JSONDecodingError) {
            return try self.elements[self.currentIndex].decoded()
        } catch {
            throw error.prependingPath("[\(self.currentIndex)]")
        }
    }

    func nestedContainer<Key: CodingKey>(keyedBy: Key.Type) -> KeyedDecodingContainer<Key> {
        trapUnsupportedContainer()
    }
    func nestedUnkeyedContainer() -> any UnkeyedDecodingContainer { trapUnsupportedContainer() }
    func superDecoder() -> any Decoder { trapUnsupportedContainer() }
}
