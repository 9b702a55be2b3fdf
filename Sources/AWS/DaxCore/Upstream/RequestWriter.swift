import DataModel
public import DynamoAPI
import Expressions
import JSON

/// Writes operations on items as the JSON from which `OperationDecoder` would read them.
public enum RequestWriter {
    public static func request(_ operation: Operation) -> (name: String, body: [UInt8]) {
        var json = JSONWriter(reserving: 512)
        json.beginObject()
        let name: String
        switch operation {
        case .getItem(let get): name = json.add(get)
        case .write(let write): name = json.add(write) + "Item"
        case .query(let query): name = json.add(query)
        case .scan(let scan): name = json.add(scan)
        case .batchGetItem(let batch): name = json.add(batch)
        case .batchWriteItem(let batch): name = json.add(batch)
        case .transactGetItems(let transaction): name = json.add(transaction)
        case .transactWriteItems(let transaction): name = json.add(transaction)
        case .statement, .table, .stream, .load, .immediate, .searchVectors:
            preconditionFailure("a host passes these on as they came")
        }
        json.endObject()
        return (name, json.bytes)
    }
}

/// Request encoders, each of which writes the members and returns the operation name.
extension JSONWriter {
    fileprivate mutating func add(_ get: GetItemRequest) -> String {
        self.member("TableName", get.table)
        self.add("Key", get.key)
        if get.consistentRead { self.member("ConsistentRead", true) }
        self.add(projection: get.projection, get.attributesToGet, get.bindings)
        self.add(get.returnConsumedCapacity)
        return "GetItem"
    }

    fileprivate mutating func add(_ write: ItemWrite) -> String {
        self.member("TableName", write.table)
        self.add(write.isPut ? "Item" : "Key", write.key)
        if case .update(_, let text) = write.action { self.add("UpdateExpression", text) }
        self.add(write.attributeUpdates)
        let terms = write.options
        self.add("ConditionExpression", terms.condition)
        self.add("Expected", terms.expected)
        self.add(terms.bindings)
        if terms.returnValues != .none {
            let names = ["NONE", "ALL_OLD", "UPDATED_OLD", "ALL_NEW", "UPDATED_NEW"]
            self.member("ReturnValues", names[Int(terms.returnValues.rawValue)])
        }
        if terms.returnsItemOnConditionFailure {
            self.member("ReturnValuesOnConditionCheckFailure", "ALL_OLD")
        }
        self.add(terms.returnConsumedCapacity, collections: terms.returnsCollectionSize)
        return write.action.name
    }

    fileprivate mutating func add(_ query: QueryRequest) -> String {
        self.add(page: query.table, query.index, query.select, query.limit, query.exclusiveStartKey)
        self.add("KeyConditionExpression", query.keyCondition)
        self.add("KeyConditions", LegacyConditions(query.keyConditions))
        self.add("FilterExpression", query.filter)
        self.add("QueryFilter", query.queryFilter)
        self.add(projection: query.projection, query.attributesToGet, query.bindings)
        if !query.scansForward { self.member("ScanIndexForward", false) }
        if query.consistentRead { self.member("ConsistentRead", true) }
        self.add(query.returnConsumedCapacity)
        return "Query"
    }

    fileprivate mutating func add(_ scan: ScanRequest) -> String {
        self.add(page: scan.table, scan.index, scan.select, scan.limit, scan.exclusiveStartKey)
        self.add("FilterExpression", scan.filter)
        self.add("ScanFilter", scan.scanFilter)
        self.add(projection: scan.projection, scan.attributesToGet, scan.bindings)
        if let segment = scan.segment {
            self.member("Segment", segment.index)
            self.member("TotalSegments", segment.total)
        }
        if scan.consistentRead { self.member("ConsistentRead", true) }
        self.add(scan.returnConsumedCapacity)
        return "Scan"
    }

    fileprivate mutating func add(_ batch: BatchGetItemRequest) -> String {
        self.beginObject("RequestItems")
        for table in batch.tables { self.write(table) }
        self.endObject()
        self.add(batch.returnConsumedCapacity)
        return "BatchGetItem"
    }

    fileprivate mutating func add(_ batch: BatchWriteItemRequest) -> String {
        self.beginObject("RequestItems")
        for table in batch.tables { self.write(table) }
        self.endObject()
        self.add(batch.returnConsumedCapacity, collections: batch.returnsCollectionSizes)
        return "BatchWriteItem"
    }

    fileprivate mutating func add(_ transaction: TransactGetItemsRequest) -> String {
        self.objects("TransactItems", transaction.gets) { json, get in
            json.beginObject("Get")
            json.member("TableName", get.table)
            json.add("Key", get.key)
            json.add(projection: get.projection, nil, get.bindings)
            json.endObject()
        }
        self.add(transaction.returnConsumedCapacity)
        return "TransactGetItems"
    }

    fileprivate mutating func add(_ transaction: TransactWriteItemsRequest) -> String {
        self.objects("TransactItems", transaction.actions) { json, write in
            json.name(write.action.name)
            json.beginObject()
            _ = json.add(write)
            json.endObject()
        }
        self.add("ClientRequestToken", transaction.token)
        self.add(
            transaction.returnConsumedCapacity,
            collections: transaction.returnsCollectionSizes
        )
        return "TransactWriteItems"
    }
}

extension ItemWrite.Action {
    /// The action's name in a transaction.
    fileprivate var name: String {
        switch self {
        case .put: "Put"
        case .update: "Update"
        case .delete: "Delete"
        case .check: "ConditionCheck"
        }
    }
}

/// Encoders for shared request members, which omit absent and default values.
extension JSONWriter {
    private mutating func add(_ name: StaticString, _ item: Item?) {
        if let item { self.member(name, item) }
    }

    private mutating func add(_ name: StaticString, _ text: [UInt8]?) {
        if let text { self.member(name, text) }
    }

    private mutating func add(_ capacity: ReturnConsumedCapacity, collections: Bool = false) {
        if capacity != .none {
            self.member("ReturnConsumedCapacity", capacity == .total ? "TOTAL" : "INDEXES")
        }
        if collections { self.member("ReturnItemCollectionMetrics", "SIZE") }
    }

    private mutating func add(
        page table: String,
        _ index: String?,
        _ select: Select?,
        _ limit: Int?,
        _ start: Item?
    ) {
        self.member("TableName", table)
        if let index { self.member("IndexName", index) }
        let names = ["ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES", "SPECIFIC_ATTRIBUTES", "COUNT"]
        if let select { self.member("Select", names[Int(select.rawValue)]) }
        if let limit { self.member("Limit", limit) }
        self.add("ExclusiveStartKey", start)
    }

    private mutating func add(
        projection: [UInt8]?,
        _ attributes: [[UInt8]]?,
        _ bindings: ExpressionBindings
    ) {
        self.add("ProjectionExpression", projection)
        if let attributes { self.array("AttributesToGet", attributes) { $0.string($1) } }
        self.add(bindings)
    }

    private mutating func add(_ bindings: ExpressionBindings) {
        if let names = bindings.names {
            self.beginObject("ExpressionAttributeNames")
            for binding in names {
                self.name(bytes: binding.placeholder)
                self.string(binding.name)
            }
            self.endObject()
        }
        guard let values = bindings.values else { return }
        self.beginObject("ExpressionAttributeValues")
        for binding in values {
            self.name(bytes: binding.placeholder)
            self.value(PackedValue(binding.value))
        }
        self.endObject()
    }

    private mutating func add(_ name: StaticString, _ legacy: LegacyConditions?) {
        guard let legacy, !legacy.conditions.isEmpty else { return }
        self.beginObject(name)
        for condition in legacy.conditions {
            self.name(bytes: condition.attribute)
            self.beginObject()
            self.member("ComparisonOperator", condition.comparison.name)
            if !condition.values.isEmpty {
                self.array("AttributeValueList", condition.values) { $0.value(PackedValue($1)) }
            }
            self.endObject()
        }
        self.endObject()
        if legacy.isDisjunction { self.member("ConditionalOperator", "OR") }
    }

    private mutating func add(_ updates: [LegacyUpdate]) {
        guard !updates.isEmpty else { return }
        self.beginObject("AttributeUpdates")
        for update in updates {
            self.name(bytes: update.attribute)
            self.beginObject()
            self.member("Action", ["PUT", "DELETE", "ADD"][Int(update.action.rawValue)])
            if let value = update.value {
                self.name("Value")
                self.value(PackedValue(value))
            }
            self.endObject()
        }
        self.endObject()
    }

    private mutating func name(bytes: [UInt8]) { bytes.withUnsafeBytes { self.name($0) } }
}
