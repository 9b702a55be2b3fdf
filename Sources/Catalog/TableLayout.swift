public import DataModel
public import Primitives
public import Service

/// What a request for one item needs of its table: a whole record is dear to copy.
public struct TableLayout {
    public let id: TableID
    public let schema: KeySchema
    public let locals: [IndexDefinition]
    public let globals: [IndexRecord]
}

extension Catalog {
    /// Nil unless the table's items may be read and written in a region.
    public func layout(ofTable name: String, servedIn region: RegionID) -> TableLayout? {
        // Field by field: a method of the record would be given a copy of it.
        guard let position = self.position(named: name),
            self.tables[position].status.serves(in: region, self.tables[position].global)
        else { return nil }
        return TableLayout(
            id: self.tables[position].id,
            schema: self.tables[position].schema,
            locals: self.tables[position].options.locals,
            globals: self.tables[position].options.globals
        )
    }
}
