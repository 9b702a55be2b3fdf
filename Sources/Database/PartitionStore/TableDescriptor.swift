public import DataModel
public import Primitives

/// What a partition needs to know of its table.
public struct TableDescriptor: Equatable, Sendable {
    public var id: TableID
    public var name: String
    public var schema: KeySchema
    /// Other regions hold replicas: deletes leave tombstones, so that a late older write from
    /// elsewhere cannot bring the item back.
    public var isGlobal: Bool
    /// Local indexes, the same as long as the table lives; the number of one in the keys of its
    /// entries is its position and one.
    public let locals: [IndexDefinition]
    /// In a partition of a global index: that index, whose entries are its records.
    public let entriesOf: IndexDefinition?
    /// Bytes that the items and local entries of one partition key may take.
    public var collectionBytesMax = ItemLimits.collectionBytesMax

    public init(
        id: TableID,
        name: String,
        schema: KeySchema,
        isGlobal: Bool,
        locals: [IndexDefinition] = [],
        entriesOf: IndexDefinition? = nil
    ) {
        self.id = id
        self.name = name
        self.schema = schema
        self.isGlobal = isGlobal
        self.locals = locals
        self.entriesOf = entriesOf
    }
}
