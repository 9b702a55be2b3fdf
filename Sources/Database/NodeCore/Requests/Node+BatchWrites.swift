import Catalog
import DataModel
import DynamoAPI
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// BatchWriteItem: its parts find leaders, and ``BatchWriteCoordinator`` knows what became of them.
extension Node {
    mutating func beginBatchWrite(
        _ request: BatchWriteItemRequest,
        _ operation: Operation,
        _ origin: Origin,
        _ retryUntil: Instant
    ) throws(ServiceError) {
        var parts: [BatchWriteCoordinator.Part] = []
        for (index, share) in request.tables.enumerated() {
            guard let table = self.catalog.servingTable(named: share.table)
            else { return self.confirmMissing(operation, origin, retryUntil) }
            try Self.checkIndexKeys(share.writes, of: table)
            parts += try self.parts(of: share.writes, table, index)
        }
        let batch = BatchWriteCoordinator(
            origin: origin,
            request: request,
            deadline: retryUntil,
            parts: parts
        )
        self.coordinate(.batchWrite(batch))
    }

    /// Refuses an item that an index could not take, before anything is written.
    private static func checkIndexKeys(
        _ writes: [BatchWrite],
        of table: TableRecord
    ) throws(ServiceError) {
        // Also of an index that is being deleted: partitions know it until it is gone.
        let definitions = table.options.globals.map(\.definition) + table.options.locals
        guard !definitions.isEmpty else { return }
        do throws(IndexKeyFault) {
            for case .put(let item) in writes {
                for definition in definitions { try definition.check(item) }
            }
        } catch {
            throw .indexKey(error, isComputed: false, isUpdate: false)
        }
        for case .put(let item) in writes
        where item.isTooLarge(with: table.options.locals, table.schema) { throw .itemTooLarge }
    }

    private func parts(
        of writes: [BatchWrite],
        _ table: TableRecord,
        _ index: Int
    ) throws(ServiceError) -> [BatchWriteCoordinator.Part] {
        var keys: [ItemKey] = []
        for write in writes {
            do throws(KeyError) {
                switch write {
                case .put(let item): keys.append(try ItemKey(table.schema, from: item))
                case .delete(let key):
                    keys.append(try ItemKey(table.schema, keyAttributes: key))
                }
            } catch {
                throw .key(error)
            }
        }
        return try self.byPartition(keys, of: table.id).map { partition, positions in
            .init(
                table: index,
                tableID: table.id,
                partition: partition,
                partitionKey: table.schema.partitionKey.name,
                positions: positions,
                writes: positions.map { position in
                    switch writes[position] {
                    case .put(let item): .init(key: keys[position].bytes, image: item.bytes)
                    case .delete: .init(key: keys[position].bytes, image: nil)
                    }
                }
            )
        }
    }
}
