/// The types a key attribute can have.
public enum ScalarKeyType: UInt8, Sendable {
    case string
    case number
    case binary

    public var attributeType: AttributeType {
        switch self {
        case .string: .string
        case .number: .number
        case .binary: .binary
        }
    }

    public init?(_ type: AttributeType) {
        switch type {
        case .string: self = .string
        case .number: self = .number
        case .binary: self = .binary
        case .null, .bool, .list, .map, .stringSet, .numberSet, .binarySet: return nil
        }
    }
}

/// A key attribute's name and type.
public struct KeyAttribute: Hashable, Sendable {
    public var name: [UInt8]
    public var type: ScalarKeyType

    public init(name: [UInt8], type: ScalarKeyType) {
        self.name = name
        self.type = type
    }
}

/// The key of a table or index.
public struct KeySchema: Hashable, Sendable {
    public var partitionKey: KeyAttribute
    public var sortKey: KeyAttribute?

    public init(partitionKey: KeyAttribute, sortKey: KeyAttribute? = nil) {
        self.partitionKey = partitionKey
        self.sortKey = sortKey
    }

    /// The partition key's attribute, then the sort key's if there is one.
    public var attributes: [KeyAttribute] {
        if let sortKey { [self.partitionKey, sortKey] } else { [self.partitionKey] }
    }

    public func isKeyAttribute(_ name: [UInt8]) -> Bool {
        self.partitionKey.name == name || self.sortKey?.name == name
    }
}

/// The reason why an item or key does not match a ``KeySchema``.
public enum KeyError: Error, Hashable, Sendable {
    case missing(KeyAttribute)
    case typeMismatch(KeyAttribute, actual: AttributeType)
    case empty(KeyAttribute)
    /// More than 2048 bytes for a partition key, 1024 for a sort key.
    case tooLong(KeyAttribute, isSortKey: Bool, limit: Int)
    /// An attribute that is not part of the key, where only the key is allowed.
    case extraAttribute([UInt8])
}
