public import DataModel
public import HTTP
public import Service

/// What PutItem asks of an item of one table: its size, its key, and the keys of indexes.
public struct ItemRules: Sendable {
    public let schema: KeySchema
    private let indexes: [IndexDefinition]

    /// Takes the `Table` of DescribeTable; nil for what is none.
    public init?(_ table: JSONValue) {
        var types: [[UInt8]: ScalarKeyType] = [:]
        for definition in table["AttributeDefinitions"]?.array ?? [] {
            let code = Array((definition["AttributeType"]?.string ?? "").utf8)
            types[Self.name(definition)] = AttributeType(code: code).flatMap { ScalarKeyType($0) }
        }
        func keys(of owner: JSONValue, _ role: String) -> [KeyAttribute] {
            (owner["KeySchema"]?.array ?? []).filter { $0["KeyType"]?.string == role }
                .compactMap { key in
                    types[Self.name(key)].map { KeyAttribute(name: Self.name(key), type: $0) }
                }
        }
        guard let partitionKey = keys(of: table, "HASH").first else { return nil }
        self.schema = KeySchema(partitionKey: partitionKey, sortKey: keys(of: table, "RANGE").first)
        self.indexes = ["GlobalSecondaryIndexes", "LocalSecondaryIndexes"]
            .flatMap { table[$0]?.array ?? [] }
            .map { index in
                IndexDefinition(
                    name: index["IndexName"]?.string ?? "",
                    keys: IndexKeys(
                        partition: keys(of: index, "HASH"),
                        sort: keys(of: index, "RANGE")
                    ),
                    projection: .keysOnly
                )
            }
    }

    private static func name(_ attribute: JSONValue) -> [UInt8] {
        Array((attribute["AttributeName"]?.string ?? "").utf8)
    }

    /// Of the table and its indexes.
    public var keyAttributes: [KeyAttribute] {
        self.schema.attributes + self.indexes.flatMap(\.keys.attributes)
    }

    /// The key of an item that may be put.
    public func key(of item: Item) throws(ServiceError) -> ItemKey {
        guard !item.isTooLarge else { throw .itemTooLarge }
        let key: ItemKey
        do throws(KeyError) {
            key = try ItemKey(self.schema, from: item)
        } catch {
            throw .itemKey(error)
        }
        do throws(IndexKeyFault) {
            for index in self.indexes { try index.check(item) }
        } catch {
            throw .indexKey(error, isComputed: false, isUpdate: false)
        }
        return key
    }
}
