public import DataModel
public import Primitives

/// The table metadata that a partition needs.
public struct TableDescriptor: Equatable, Sendable {
    public var id: TableID
    public var name: String
    public var schema: KeySchema
    /// Whether other regions hold replicas, so that deletes need tombstones against late older
    /// writes.
    public var isGlobal: Bool
    /// The table's local indexes, fixed at creation; entry keys use an index's position plus one.
    public let locals: [IndexDefinition]
    /// The global index whose entries this partition stores, or nil in a table partition.
    public let entriesOf: IndexDefinition?
    /// The size limit of one item collection, including its local index entries.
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
