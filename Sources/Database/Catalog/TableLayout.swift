public import DataModel
public import DynamoAPI
public import Primitives

/// What a request for one item needs of its table: a whole record is dear to copy.
public struct TableLayout {
    public let id: TableID
    public let schema: KeySchema
    public let locals: [IndexDefinition]
    public let globals: [IndexRecord]
}

extension Catalog {
    /// Nil unless the table's items may be read and written here.
    public func layout(ofTable name: String) -> TableLayout? {
        // Field by field: a method of the record would be given a copy of it.
        guard let position = self.position(named: name),
            self.tables[position].status.serves(in: self.region, self.tables[position].global)
        else { return nil }
        return TableLayout(
            id: self.tables[position].id,
            schema: self.tables[position].schema,
            locals: self.tables[position].options.locals,
            globals: self.tables[position].options.globals
        )
    }
}

extension Operation {
    /// The tables whose items it reads or writes.
    public var tableNames: [String] {
        switch self {
        case .write(let write): [write.table]
        case .getItem(let request): [request.table]
        case .query(let request): [request.table]
        case .scan(let request): [request.table]
        case .batchGetItem(let request): request.tables.map(\.table)
        case .batchWriteItem(let request): request.tables.map(\.table)
        case .transactGetItems(let request): request.gets.map(\.table)
        case .transactWriteItems(let request): request.actions.map(\.table)
        case .statement(let statement): statement.tables
        case .table, .stream, .load, .answered: []
        }
    }
}
