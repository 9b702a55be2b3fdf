import DynamoAPI
public import Placement
public import Primitives

/// Deleted tables whose streams are still readable.
///
/// Their partitions stay in place, without items. Table lookups and item routing ignore them.
struct SealedTables {
    /// The last that was deleted is at the end.
    var tables: [TableRecord] = []
    var map = PartitionMap()
}

extension Catalog {
    /// The number of sealed tables beyond which the oldest is dropped.
    public static let sealedTablesMax = 100

    /// Deleted tables whose streams can be read, the last at the end.
    public var sealedTables: [TableRecord] { self.sealed.tables }

    /// The table of this id, also a sealed one.
    public func liveOrSealedTable(_ id: TableID) -> TableRecord? {
        self.table(id) ?? self.sealed.tables.first { $0.id == id }
    }

    /// The table that a partition belongs to, also a sealed one; nil for a partition of an index.
    public func table(streamedBy partition: PartitionID) -> TableRecord? {
        self.tableID(of: partition).flatMap(self.liveOrSealedTable)
    }

    /// Every table of this name that may have streams.
    public func liveOrSealedTables(named name: String) -> [TableRecord] {
        self.sealed.tables.filter { $0.name == name }
            + (self.table(named: name).map { [$0] } ?? [])
    }

    // MARK: Partitions

    /// The IDs of all tables, indexes and sealed tables whose partitions nodes host.
    public var hosted: [TableID] { self.tableAndIndexIDs + self.sealed.tables.map(\.id) }

    /// The table or index that a partition belongs to, also a sealed table.
    public func tableID(of partition: PartitionID) -> TableID? {
        self.map.table(of: partition) ?? self.sealed.map.table(of: partition)
    }

    /// Returns the placement of a partition of a live or sealed table.
    public func placement(of partition: PartitionID) -> PlacedPartition? {
        self.map.partition(partition) ?? self.sealed.map.partition(partition)
    }

    // MARK: Changes

    /// Takes a table out; it is sealed if it ever served and had a stream, or is exported.
    mutating func remove(_ position: Int, at time: WallTime, version: UInt64) -> Change {
        let removed = self.tables.remove(at: position)
        self.reindex()
        var partitions = removed.options.globals.flatMap { self.removePartitions(of: $0.id) }
        var sealed = removed.sealed(at: time)
        // The new version invalidates commands that were based on the live table.
        sealed.version = version
        if sealed.options.formerStreams.isEmpty || removed.isBeingCreated(in: self.region) {
            partitions += self.removePartitions(of: removed.id)
        } else {
            partitions += self.abandonRepartitions(of: removed.id, at: time)
            self.sealed.tables.append(sealed)
            self.sealed.map.moveTable(removed.id, from: &self.map)
            if self.sealed.tables.count > Self.sealedTablesMax {
                partitions += self.removeSealed(self.sealed.tables[0].id)
            }
        }
        return .deleted(removed, partitions: partitions)
    }

    /// Changes the triggers and stream policies of a sealed table; nothing else can change.
    mutating func changeSealed(_ record: TableRecord, at version: UInt64) -> Change {
        guard let index = self.sealed.tables.firstIndex(where: { $0.id == record.id }) else {
            return .noSuchTable
        }
        guard self.sealed.tables[index].version == record.version else { return .stale(record.id) }
        self.sealed.tables[index].options.triggers = record.options.triggers
        self.sealed.tables[index].options.streamPolicies = record.options.streamPolicies
        self.sealed.tables[index].version = version
        return .changed(TableChange(table: record.id))
    }

    /// - Returns: the partitions that are gone with it.
    mutating func removeSealed(_ id: TableID) -> [PartitionID] {
        self.sealed.tables.removeAll { $0.id == id }
        self.lineage.removeTable(id)
        return self.sealed.map.removeTable(id).map(\.id)
    }

    func checkSealed(_ broken: inout InvariantViolations) {
        broken.add(self.sealed.map.checkInvariants(), of: "map of sealed tables")
        let count = self.sealed.tables.count
        broken.expect(count <= Self.sealedTablesMax, "\(count) sealed tables")
        for table in self.sealed.tables {
            broken.expect(self.table(table.id) == nil, "table \(table.name) is sealed and is not")
            broken.expect(
                !self.partitions(of: table.id).isEmpty,
                "sealed table \(table.name) lacks partitions"
            )
        }
    }
}

extension TableRecord {
    /// Returns the record that remains after the table is deleted.
    fileprivate func sealed(at time: WallTime) -> TableRecord {
        var sealed = self
        sealed.options = TableOptions()
        sealed.options.locals = self.options.locals
        // Stream consumers still receive the changes made before the deletion.
        sealed.options.triggers = self.options.triggers
        sealed.options.kinesis = self.options.kinesis
        sealed.options.formerStreams = self.options.formerStreams
        sealed.options.streamPolicies = self.options.streamPolicies
        // An export that no stream carries has shards of its own, which are kept as long.
        let export = self.exportsSince.map {
            StreamDescription(view: .newAndOldImages, enabledAt: $0)
        }
        if let stream = self.settings.stream ?? export { sealed.options.retireStream(stream, at: time) }
        sealed.settings.stream = nil
        sealed.global = nil
        return sealed
    }
}
