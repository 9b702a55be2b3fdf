import DataModel
import DynamoAPI
import Expressions

/// Reads the arguments of the ten item operations.
///
/// It rejects only invalid requests that the cache would otherwise serve, and those that would use
/// unbounded memory.
struct DaxCallReader {
    typealias Schemas = (String) -> KeySchema?

    /// The maximum number of keys in a batch read or a transaction.
    static let keysMax = 100
    private static let writesMax = 25
    /// The total size limit of expressions and their values, which expand greatly in memory.
    private static let expressionBytesMax = 5 << 20

    private(set) var parts: [DaxCall.Part] = []
    private var cursor: CBORCursor
    private let lists: AttributeLists
    private var expressionBytes = 0

    init(_ cursor: CBORCursor, _ lists: AttributeLists) {
        self.cursor = cursor
        self.lists = lists
    }

    mutating func operation(_ method: DaxMethod, _ schemas: Schemas) throws(ServiceError)
        -> Operation
    {
        switch method {
        case .getItem: .getItem(try self.getItem(schemas))
        case .putItem, .deleteItem, .updateItem: .write(try self.readItemWrite(method, schemas))
        case .query, .scan: try self.readQueryOrScan(method, schemas)
        case .batchGetItem: .batchGetItem(try self.batchGet(schemas))
        case .batchWriteItem: .batchWriteItem(try self.batchWrite(schemas))
        case .transactGetItems: .transactGetItems(try self.transactGet(schemas))
        case .transactWriteItems: .transactWriteItems(try self.transactWrite(schemas))
        case .authorizeConnection, .endpoints, .defineKeySchema, .defineAttributeListId,
            .defineAttributeList:
            throw .malformed
        }
    }

    static func tooManyItems(_ method: DaxMethod) -> ServiceError {
        .validation("Too many items requested for the \(method.name) call")
    }

    private mutating func beginPart(_ table: String, _ schemas: Schemas) throws(ServiceError)
        -> KeySchema
    {
        guard let schema = schemas(table) else { throw .requestedResourceNotFound }
        self.parts.append(DaxCall.Part(table: table, schema: schema))
        return schema
    }

    /// Gives the latest part its projection.
    @discardableResult
    private mutating func setProjection(_ bytes: CBORCursor?) throws(ServiceError) -> DaxProjection? {
        guard let projection = try DaxProjection(bytes) else { return nil }
        self.parts[self.parts.count - 1].projection = projection
        return projection
    }

    private mutating func chargeExpressionBytes(_ one: CBORCursor?, _ other: CBORCursor?) throws(ServiceError) {
        self.expressionBytes += (one?.remaining ?? 0) + (other?.remaining ?? 0)
        guard self.expressionBytes <= Self.expressionBytesMax else {
            throw .validation("Expression size has exceeded the maximum allowed size")
        }
    }

    // MARK: One table

    private mutating func getItem(_ schemas: Schemas) throws(ServiceError) -> GetItemRequest {
        let table = try self.cursor.table(.bytes)
        let schema = try self.beginPart(table, schemas)
        var get = GetItemRequest(table: table, key: try self.cursor.key(schema))
        let options = try DaxOptions(&self.cursor)
        get.consistentRead = options.consistentRead
        get.returnConsumedCapacity = options.capacity
        try self.setProjection(options.projection)
        return get
    }

    private mutating func readItemWrite(_ method: DaxMethod, _ schemas: Schemas) throws(ServiceError)
        -> ItemWrite
    {
        let table = try self.cursor.table(.bytes)
        let schema = try self.beginPart(table, schemas)
        var key = try self.cursor.skip()
        let others = method == .putItem ? CBORCursor(try self.cursor.string(.bytes)) : nil
        let item = try key.key(schema, others: others.map { ($0, self.lists) })
        let options = try DaxOptions(&self.cursor)
        let kind: WriteKind = method == .putItem ? .put : method == .deleteItem ? .delete : .update
        var write = try self.makeWrite(kind, table: table, item: item, condition: options.condition, update: options.update)
        write.options.returnValues = options.returnValues
        write.options.returnConsumedCapacity = options.capacity
        write.options.returnsCollectionSize = options.returnsCollectionSizes
        return write
    }

    /// The kinds of write, with their wire codes in a transaction.
    private enum WriteKind: Int {
        case put = 2
        case delete = 7
        case update = 9
        case check = 12
    }

    private mutating func makeWrite(
        _ kind: WriteKind,
        table: String,
        item: Item,
        condition: CBORCursor?,
        update: CBORCursor?
    ) throws(ServiceError) -> ItemWrite {
        try self.chargeExpressionBytes(condition, update)
        var expressions = DaxExpressionPrinter()
        let action: ItemWrite.Action =
            switch kind {
            case .put: .put(item)
            case .delete: .delete(key: item)
            case .update: .update(key: item, try expressions.read(.update, update))
            case .check: .check(key: item)
            }
        var write = ItemWrite(table: table, action: action)
        write.options.condition = try expressions.read(.condition, condition)
        write.options.bindings = expressions.bindings
        return write
    }

    private mutating func readQueryOrScan(_ method: DaxMethod, _ schemas: Schemas) throws(ServiceError)
        -> Operation
    {
        let table = try self.cursor.table(.bytes)
        let schema = try self.beginPart(table, schemas)
        let keyTree = method == .query ? try self.cursor.nested() : nil
        var options = try DaxOptions(&self.cursor)
        try self.chargeExpressionBytes(keyTree, options.filter)
        var expressions = DaxExpressionPrinter()
        let keyCondition = try expressions.read(.keyCondition, keyTree)
        let filter = try expressions.read(.filter, options.filter)
        let projection = try self.setProjection(options.projection)?.attributes(&expressions)
        let start =
            options.index == nil
            ? try options.startKey?.key(schema) : try options.startKey?.indexKey()
        guard method == .query else {
            var scan = ScanRequest(table: table)
            (scan.index, scan.select, scan.limit) = (options.index, options.select, options.limit)
            (scan.filter, scan.projection, scan.exclusiveStartKey) = (filter, projection, start)
            scan.bindings = expressions.bindings
            scan.consistentRead = options.consistentRead
            scan.returnConsumedCapacity = options.capacity
            scan.segment = try options.segment()
            return .scan(scan)
        }
        var query = QueryRequest(table: table, keyCondition: keyCondition)
        (query.index, query.select, query.limit) = (options.index, options.select, options.limit)
        (query.filter, query.projection, query.exclusiveStartKey) = (filter, projection, start)
        query.bindings = expressions.bindings
        query.consistentRead = options.consistentRead
        query.returnConsumedCapacity = options.capacity
        query.scansForward = options.scansForward
        return .query(query)
    }

    // MARK: Batches

    /// Begins the part of a table that a batch has not named yet.
    private mutating func beginTable(_ schemas: Schemas) throws(ServiceError) -> (String, KeySchema)
    {
        let table = try self.cursor.table(.text)
        guard self.parts.count < Self.keysMax, !self.parts.contains(where: { $0.table == table })
        else { throw .malformed }
        return (table, try self.beginPart(table, schemas))
    }

    /// Reads a BatchGetItem request, which has `[is strong, projection, keys]` for each table.
    private mutating func batchGet(_ schemas: Schemas) throws(ServiceError) -> BatchGetItemRequest {
        var batch = BatchGetItemRequest(tables: [])
        var (tables, total) = (try self.cursor.begin(.map), 0)
        while self.cursor.hasNext(&tables) {
            let (name, schema) = try self.beginTable(schemas)
            var table = BatchGetTable(table: name, keys: [])
            guard try self.cursor.begin(.array) == 3 else { throw .malformed }
            if try self.cursor.flag() { table.consistentRead = true }
            try self.setProjection(self.cursor.nested())
            var keys = try self.cursor.begin(.array)
            while self.cursor.hasNext(&keys) {
                total += 1
                guard total <= Self.keysMax else { throw Self.tooManyItems(.batchGetItem) }
                table.keys.append(try self.cursor.key(schema))
            }
            batch.tables.append(table)
        }
        batch.returnConsumedCapacity = try DaxOptions(&self.cursor).capacity
        return batch
    }

    /// Reads a BatchWriteItem request, where each key precedes its attributes, or null for a
    /// delete.
    private mutating func batchWrite(_ schemas: Schemas) throws(ServiceError)
        -> BatchWriteItemRequest
    {
        var batch = BatchWriteItemRequest(tables: [])
        var (tables, total) = (try self.cursor.begin(.map), 0)
        while self.cursor.hasNext(&tables) {
            let (name, schema) = try self.beginTable(schemas)
            var table = BatchWriteTable(table: name, writes: [])
            var elements = try self.cursor.begin(.array)
            while self.cursor.hasNext(&elements) {
                total += 1
                guard total <= Self.writesMax else { throw Self.tooManyItems(.batchWriteItem) }
                var key = try self.cursor.skip()
                guard self.cursor.hasNext(&elements) else { throw .malformed }
                let others = try self.cursor.nested()
                let item = try key.key(schema, others: others.map { ($0, self.lists) })
                table.writes.append(others == nil ? .delete(key: item) : .put(item))
            }
            batch.tables.append(table)
        }
        let options = try DaxOptions(&self.cursor)
        batch.returnConsumedCapacity = options.capacity
        batch.returnsCollectionSizes = options.returnsCollectionSizes
        return batch
    }

    // MARK: Transactions

    /// Reads an array with one element per action, returning a cursor for each or nil for null.
    private mutating func readPerActionArgument(_ method: DaxMethod, count expected: Int? = nil)
        throws(ServiceError) -> [CBORCursor?]
    {
        if let expected, self.cursor.consume(CBORMarker.null) {
            return Array(repeating: nil, count: expected)
        }
        var (count, cells) = (try self.cursor.begin(.array), [CBORCursor?]())
        while self.cursor.hasNext(&count) {
            guard cells.count < Self.keysMax else { throw Self.tooManyItems(method) }
            cells.append(self.cursor.consume(CBORMarker.null) ? nil : try self.cursor.skip())
        }
        guard expected == nil || expected == cells.count else { throw .malformed }
        return cells
    }

    private mutating func transactGet(_ schemas: Schemas) throws(ServiceError)
        -> TransactGetItemsRequest
    {
        var tables = try self.readPerActionArgument(.transactGetItems)
        var keys = try self.readPerActionArgument(.transactGetItems, count: tables.count)
        var projections = try self.readPerActionArgument(.transactGetItems, count: tables.count)
        var transaction = TransactGetItemsRequest(gets: [])
        for index in tables.indices {
            guard let table = try tables[index]?.table(.bytes),
                let key = try keys[index]?.key(self.beginPart(table, schemas))
            else { throw .malformed }
            var get = TransactGet(table: table, key: key)
            var expressions = DaxExpressionPrinter()
            get.projection = try self.setProjection(projections[index]?.nested())?.attributes(
                &expressions
            )
            get.bindings = expressions.bindings
            transaction.gets.append(get)
        }
        transaction.returnConsumedCapacity = try DaxOptions(&self.cursor).capacity
        return transaction
    }

    private mutating func transactWrite(_ schemas: Schemas) throws(ServiceError)
        -> TransactWriteItemsRequest
    {
        var kinds = try self.readPerActionArgument(.transactWriteItems)
        var columns: [[CBORCursor?]] = []
        for _ in 0..<7 { columns.append(try self.readPerActionArgument(.transactWriteItems, count: kinds.count)) }
        var (tables, keys, values) = (columns[0], columns[1], columns[2])
        // Column 3 is for `ReturnValues`, which transactions do not support.
        var (onFailure, conditions, updates) = (columns[4], columns[5], columns[6])
        var transaction = TransactWriteItemsRequest(actions: [])
        for index in kinds.indices {
            let others = try values[index]?.nested().map { ($0, self.lists) }
            guard let kind = try (kinds[index]?.int()).flatMap(WriteKind.init),
                (kind == .put) == (others != nil),
                let table = try tables[index]?.table(.bytes),
                let item = try keys[index]?.key(self.beginPart(table, schemas), others: others)
            else { throw .malformed }
            let (condition, update) = (
                try conditions[index]?.nested(), try updates[index]?.nested()
            )
            var write = try self.makeWrite(kind, table: table, item: item, condition: condition, update: update)
            write.options.returnsItemOnConditionFailure =
                try onFailure[index]?.choice([false, true], from: 1) ?? false
            transaction.actions.append(write)
        }
        let options = try DaxOptions(&self.cursor)
        transaction.token = options.token
        transaction.returnConsumedCapacity = options.capacity
        transaction.returnsCollectionSizes = options.returnsCollectionSizes
        return transaction
    }
}
