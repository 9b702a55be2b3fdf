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

extension TableRecord {
    @inline(__always)
    public var layout: TableLayout {
        TableLayout(
            id: self.id,
            schema: self.schema,
            locals: self.options.locals,
            globals: self.options.globals
        )
    }
}

extension Catalog {
    /// Nil unless the table's items may be read and written in a region.
    @inline(never)
    public func layout(ofTable name: String, servedIn region: RegionID) -> TableLayout? {
        guard let position = self.position(named: name) else { return nil }
        return self.tables[position].serves(in: region) ? self.tables[position].layout : nil
    }
}
