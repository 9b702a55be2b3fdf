import Catalog
public import DataModel
public import DynamoAPI
import Placement
public import Primitives

/// The keys of a table that are in one partition.
public struct KeyRoute: Sendable {
    public var table: String
    public var partitionKey: KeyAttribute
    public var tokens: ClosedRange<HashToken>
}

extension Node {
    /// Returns the partition of a single-item operation that needs its leader; else nil.
    public func leaderRoute(of operation: Operation) -> KeyRoute? {
        let (name, item): (String, Item)
        switch operation {
        case .write(let write): (name, item) = (write.table, write.key)
        case .getItem(let read) where read.consistentRead: (name, item) = (read.table, read.key)
        default: return nil
        }
        guard let table = self.context.catalog.servingTableLayout(named: name),
            let key = try? ItemKey(table.schema, from: item),
            let range = self.context.catalog.map.partition(of: table.id, holding: key.bytes)?.range
        else { return nil }
        let tokens = range.first...range.last
        return KeyRoute(table: name, partitionKey: table.schema.partitionKey, tokens: tokens)
    }
}
