import DataModel
import DynamoAPI
import Primitives

/// A BatchGetItem, parted into what the cache has and what the database is asked for.
struct BatchRead: Sendable {
    let request: BatchGetItemRequest
    private(set) var hits: [CacheKey] = []
    /// The birth of the oldest hit.
    private(set) var oldest = Instant.distantFuture
    /// Of the tables that are read eventually.
    private(set) var misses: [CacheKey] = []
    /// What the database is asked; nil for nothing.
    private(set) var rest: BatchGetItemRequest?
    /// One for each table.
    private var parts: [Part] = []

    private struct Part {
        /// Nil where the database applies it.
        var projection: Projection?
        var items: [Item] = []
        /// Keys for which the answer has no room.
        var left: [Item] = []
    }

    /// Nil when the database would refuse the request.
    init?(_ request: BatchGetItemRequest, _ store: CacheStore, now: Instant) {
        self.request = request
        var asked: [BatchGetTable] = []
        var bytes = 0
        for table in request.tables {
            guard table.consistentRead != true else {
                asked.append(table)
                self.parts.append(Part())
                continue
            }
            let keys = table.keys.map { CacheKey(table.table, key: $0) }
            guard !keys.isEmpty, Set(keys).count == keys.count,
                let projection = Projection(
                    table.projection,
                    table.attributesToGet,
                    table.bindings,
                    key: table.keys[0]
                )
            else { return nil }
            var (part, missing) = (Part(projection: projection), [Item]())
            for key in keys {
                let entry = store.entry(key, now: now)
                guard bytes + (entry?.bytes ?? 0) <= CacheLimits.batchBytesMax else {
                    part.left.append(key.attributes)
                    continue
                }
                guard let entry else {
                    self.misses.append(key)
                    missing.append(key.attributes)
                    continue
                }
                self.hits.append(key)
                self.oldest = min(self.oldest, entry.born)
                bytes += entry.bytes
                if let item = entry.item { part.items.append(projection.apply(to: item)) }
            }
            self.parts.append(part)
            if !missing.isEmpty { asked.append(BatchGetTable(table: table.table, keys: missing)) }
        }
        guard !self.parts.isEmpty else { return nil }
        guard !asked.isEmpty else { return }
        self.rest = BatchGetItemRequest(tables: asked)
        self.rest?.returnConsumedCapacity = request.returnConsumedCapacity
    }

    /// Of each miss that the database has processed: the item, or that there is none.
    func findings(in response: BatchGetItemResponse) -> [CacheKey: Item?] {
        var found: [CacheKey: Item?] = [:]
        for key in self.misses { found.updateValue(nil, forKey: key) }
        for result in response.results {
            guard let key = self.misses.first(where: { $0.table == result.table }) else { continue }
            let names = key.attributes.entries.map(\.name)
            for item in result.items {
                found[CacheKey(result.table, key: item.projected(names))] = item
            }
        }
        for table in response.unprocessed {
            for key in table.keys { found.removeValue(forKey: CacheKey(table.table, key: key)) }
        }
        return found
    }

    /// The answer to the whole request.
    func completed(_ response: BatchGetItemResponse) -> BatchGetItemResponse {
        var whole = BatchGetItemResponse(results: [])
        for (var table, part) in zip(self.request.tables, self.parts) {
            let name = table.table
            let read = response.results.first { $0.table == name }?.items ?? []
            let items = part.items + read.map { part.projection?.apply(to: $0) ?? $0 }
            whole.results.append(BatchGetResult(table: name, items: items))
            table.keys = part.left + (response.unprocessed.first { $0.table == name }?.keys ?? [])
            if !table.keys.isEmpty { whole.unprocessed.append(table) }
            let consumed = response.consumed.first { $0.table == name }
            if let consumed = consumed ?? .nothing(of: name, self.request.returnConsumedCapacity) {
                whole.consumed.append(consumed)
            }
        }
        return whole
    }
}
