import Catalog
public import DataModel
import Placement
public import Primitives
import RaftGroups

/// A partition that has a replica here, and the table whose items it holds.
public struct PartitionPlace: Sendable {
    public var partition: PartitionID
    public var table: String
    public var schema: KeySchema
}

/// What a host needs to write down keys for people.
extension Node {
    /// The key of the table that a partition belongs to, also of a sealed one.
    public func keySchema(of partition: PartitionID) -> KeySchema? {
        self.catalog.table(streamedBy: partition)?.schema
    }

    /// The name of the table that a partition belongs to; nil when it is gone, or for an index's.
    public func tableName(of partition: PartitionID) -> String? {
        self.catalog.map.table(of: partition).flatMap { self.catalog.table($0)?.name }
    }

    /// The partitions with a replica here.
    public var partitionPlaces: [PartitionPlace] {
        self.catalog.tables.flatMap { table in
            self.catalog.partitions(of: table.id).compactMap { partition in
                guard self.groups[partition: partition.id] != nil else { return nil }
                return .init(partition: partition.id, table: table.name, schema: table.schema)
            }
        }
    }
}
