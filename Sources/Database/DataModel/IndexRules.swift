/// An item's invalid value for an index key attribute.
public struct IndexKeyError: Error, Hashable, Sendable {
    public var index: String
    public var keyError: KeyError
    /// Bytes of the value.
    public var size = 0
    /// A vector index's description of the invalid attribute; it takes precedence over `keyError`.
    public internal(set) var vectorError: String?

    public init(index: String, keyError: KeyError) {
        self.index = index
        self.keyError = keyError
    }
}

extension IndexDefinition {
    /// Rejects an index key attribute that is mistyped, empty or too long; a missing one is
    /// allowed.
    public func validateKeys(of item: Item) throws(IndexKeyError) {
        if let vector, let error = vector.validationError(in: item) {
            var keyError = IndexKeyError(
                index: self.name,
                keyError: .extraAttribute(vector.attribute)
            )
            keyError.vectorError = error
            throw keyError
        }
        for (isSortKey, attributes) in [(false, self.keys.partition), (true, self.keys.sort)] {
            for attribute in attributes {
                guard let value = item[attribute.name] else { continue }
                do throws(KeyError) {
                    _ = try ItemKey.validatedKeyBytes(value, attribute, isSortKey: isSortKey)
                } catch {
                    var keyError = IndexKeyError(index: self.name, keyError: error)
                    if case .tooLong = error { keyError.size = value.storedSize }
                    throw keyError
                }
            }
        }
    }
}

extension Item {
    /// Whether the item and its local index entries together exceed DynamoDB's item size limit.
    public func exceedsSizeLimit(withIndexes locals: [IndexDefinition], schema: KeySchema) -> Bool {
        // An entry holds no more than the item.
        guard !locals.isEmpty, self.bytes.count * 2 > ItemLimits.itemBytesMax / (locals.count + 1)
        else { return self.isTooLarge }
        let entries = locals.filter { index in
            index.keys.sort.allSatisfy { self[$0.name] != nil }
        }
        let size = entries.reduce(self.size) {
            $0 + $1.projectedSize(of: self, tableSchema: schema)
        }
        return size > ItemLimits.itemBytesMax
    }
}
