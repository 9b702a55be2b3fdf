import DynamoAPI
public import Primitives

/// Changes of tables, and the indexes among them.
extension Catalog {
    /// Everything that has partitions: tables, each with its indexes behind it.
    public var homes: [TableID] {
        self.tables.flatMap { table in [table.id] + table.options.globals.map(\.id) }
    }

    /// Gives the table's new indexes ids and partitions; returns the ids.
    mutating func placeIndexes(of position: Int, at version: UInt64) -> [TableID] {
        var placed: [TableID] = []
        for slot in self.tables[position].options.globals.indices
        where self.tables[position].options.globals[slot].id == TableID(0) {
            let id = IndexRecord.id(at: version, ordinal: placed.count + 1)
            self.tables[position].options.globals[slot].id = id
            self.place(id, of: self.tables[position])
            placed.append(id)
        }
        return placed
    }

    /// Puts a table's next record in place of the present one, if it was made of that one.
    mutating func replace(_ position: Int, by record: TableRecord, at version: UInt64) -> Change {
        let present = self.tables[position]
        guard record.version == present.version else {
            if self.bug == .changeHalfMade {
                self.tables[position].settings = record.settings
                self.tables[position].version = version
            }
            return .stale(record.id)
        }
        self.tables[position] = record
        self.tables[position].version = version
        let dropped = present.options.globals.map(\.id).filter { id in
            !record.options.globals.contains { $0.id == id }
        }
        let partitions = dropped.flatMap { self.displace($0) }
        let added = self.placeIndexes(of: position, at: version)
        return .changed(
            TableChange(table: record.id, added: added, dropped: dropped, partitions: partitions)
        )
    }
}
