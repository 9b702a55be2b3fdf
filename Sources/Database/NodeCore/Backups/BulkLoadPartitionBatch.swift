import Catalog
import DataModel
import DynamoAPI
import Placement
import Primitives

/// The items at the front of a ``LoadItemsRequest`` that fall to one partition.
struct BulkLoadPartitionBatch {
    let partition: PlacedPartition
    private(set) var items: [(key: ItemKey, item: Item)] = []

    /// Returns nil if no partition covers the first item.
    init?(_ request: LoadItemsRequest, _ table: TableRecord, _ map: PartitionMap)
        throws(ServiceError)
    {
        func key(of item: Item) throws(ServiceError) -> ItemKey {
            guard let key = try? ItemKey(table.schema, from: item), !item.isTooLarge else {
                throw .validation("An item is not one that table \(table.name) can have")
            }
            return key
        }
        guard let first = request.items.first,
            let partition = map.partition(of: table.id, holding: try key(of: first).bytes)
        else { return nil }
        self.partition = partition
        for item in request.items {
            let key = try key(of: item)
            // Keys must not repeat: each write is evaluated against the state before the request.
            guard partition.range.contains(key.bytes),
                self.items.last.map({ $0.key < key }) != false
            else { break }
            self.items.append((key, item))
        }
    }
}
