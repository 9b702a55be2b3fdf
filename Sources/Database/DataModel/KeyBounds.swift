/// A key condition's constraint on the sort key.
public enum SortKeyBounds: Equatable, Sendable {
    case all
    case equal(AttributeValue)
    case less(AttributeValue)
    case lessOrEqual(AttributeValue)
    case greater(AttributeValue)
    case greaterOrEqual(AttributeValue)
    case between(AttributeValue, AttributeValue)
    case beginsWith(AttributeValue)

    /// The values that the bounds mention.
    public var values: [AttributeValue] {
        switch self {
        case .all: []
        case .equal(let value), .less(let value), .lessOrEqual(let value), .greater(let value),
            .greaterOrEqual(let value), .beginsWith(let value):
            [value]
        case .between(let low, let high): [low, high]
        }
    }
}

/// A half-open range of storage keys: `from` inside, `to` outside.
public struct KeyBounds: Equatable, Sendable {
    public var from: [UInt8]
    public var to: [UInt8]

    public init(from: [UInt8], to: [UInt8]) {
        self.from = from
        self.to = to
    }

    public var isEmpty: Bool { !ByteComparison.isLess(self.from, self.to) }

    public func contains(_ key: [UInt8]) -> Bool {
        !ByteComparison.isLess(key, self.from) && ByteComparison.isLess(key, self.to)
    }

    /// Whether any key could follow this one, in the direction of a walk.
    public func hasKeys(after key: [UInt8], isBackward: Bool) -> Bool {
        isBackward
            ? ByteComparison.isLess(self.from, key) : ByteComparison.isLess(key + [0], self.to)
    }

    /// Creates the range of one partition key's items whose sort key is within `sort`.
    ///
    /// A key's immediate successor is that key followed by 0x00.
    public init(
        _ schema: KeySchema,
        partition: AttributeValue,
        sort: SortKeyBounds
    ) throws(KeyError) {
        let prefix = try ItemKey.partitionPrefix(schema, partition)
        let end = Self.upperBound(ofPrefix: prefix)
        switch sort {
        case .all: self.init(from: prefix, to: schema.sortKey == nil ? prefix + [0] : end)
        case .equal(let value):
            let key = prefix + (try Self.encodeSortKey(schema: schema, value: value))
            self.init(from: key, to: key + [0])
        case .less(let value):
            self.init(
                from: prefix,
                to: prefix + (try Self.encodeSortKey(schema: schema, value: value))
            )
        case .lessOrEqual(let value):
            self.init(
                from: prefix,
                to: prefix + (try Self.encodeSortKey(schema: schema, value: value)) + [0]
            )
        case .greater(let value):
            self.init(
                from: prefix + (try Self.encodeSortKey(schema: schema, value: value)) + [0],
                to: end
            )
        case .greaterOrEqual(let value):
            self.init(
                from: prefix + (try Self.encodeSortKey(schema: schema, value: value)),
                to: end
            )
        case .between(let low, let high):
            self.init(
                from: prefix + (try Self.encodeSortKey(schema: schema, value: low)),
                to: prefix + (try Self.encodeSortKey(schema: schema, value: high)) + [0]
            )
        case .beginsWith(let value):
            let start = prefix + (try Self.encodeSortKey(schema: schema, value: value))
            self.init(from: start, to: ByteComparison.successor(ofPrefix: start) ?? end)
        }
    }

    /// Returns the first key after all that start with `prefix`, which must include the length
    /// field.
    static func upperBound(ofPrefix prefix: [UInt8]) -> [UInt8] {
        guard let end = ByteComparison.successor(ofPrefix: prefix) else {
            preconditionFailure("a key's length is below 0xFFFF")
        }
        return end
    }

    private static func encodeSortKey(
        schema: KeySchema,
        value: AttributeValue
    ) throws(KeyError) -> ArraySlice<UInt8> {
        guard let sortKey = schema.sortKey else {
            preconditionFailure("a sort-key condition on a table without a sort key")
        }
        return try ItemKey.validatedKeyBytes(PackedValue(value), sortKey, isSortKey: true)
    }
}
