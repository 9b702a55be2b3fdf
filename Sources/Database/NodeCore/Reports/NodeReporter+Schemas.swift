import Catalog
public import DataModel
import Placement
public import Primitives
import RaftGroups

/// A partition that has a replica here, and the table whose items it holds.
public struct HostedPartition: Sendable {
    public var partition: PartitionID
    public var table: String
    public var schema: KeySchema
}

/// Schema lookups with which a host formats keys for display.
extension NodeReporter {
    /// Returns the key schema of a partition's table, even if the table is sealed.
    public func keySchema(of partition: PartitionID) -> KeySchema? {
        self.context.catalog.baseTable(ofPartition: partition)?.schema
    }

    /// Returns the name of a partition's table, or nil for a deleted table or an index.
    public func tableName(of partition: PartitionID) -> String? {
        self.context.catalog.map.table(of: partition).flatMap {
            self.context.catalog.table($0)?.name
        }
    }

    /// The partitions with a replica here.
    public var hostedPartitions: [HostedPartition] {
        self.context.catalog.tables.flatMap { table in
            self.context.catalog.partitions(of: table.id).compactMap { partition in
                guard self.context.groups[partition: partition.id] != nil else { return nil }
                return .init(partition: partition.id, table: table.name, schema: table.schema)
            }
        }
    }

    /// Returns the partitions of all tables that have a ready leader here.
    ///
    /// A partition's number is its position in the table, from 1.
    public func ledPartitions() -> [(table: String, id: PartitionID, number: Int)] {
        self.context.catalog.tables.flatMap { table in
            self.context.catalog.partitions(of: table.id).enumerated().compactMap {
                self.context.groups[partition: $1.id]?.isReadyLeader == true
                    ? (table.name, $1.id, $0 + 1) : nil
            }
        }
    }
}
