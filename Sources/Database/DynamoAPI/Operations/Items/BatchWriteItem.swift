public import DataModel
public import JSON

/// `BatchWriteItem`: 1…25 writes, each table once, tables in the order of the request.
public struct BatchWriteItemRequest: Equatable, Sendable {
    static let writesMax = 25

    public var tables: [BatchWriteTableWrites]
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none
    /// `ReturnItemCollectionMetrics` is `SIZE`.
    public var returnsCollectionSizes = false

    /// Whether the response reports consumed capacity or item collection sizes.
    public var reportsMetrics: Bool {
        self.returnConsumedCapacity != .none || self.returnsCollectionSizes
    }

    public init(tables: [BatchWriteTableWrites]) { self.tables = tables }
}

/// The writes of one table of a `BatchWriteItem`; also the form of `UnprocessedItems`.
public struct BatchWriteTableWrites: Equatable, Sendable {
    public var table: String
    public var writes: [BatchWrite]

    public init(table: String, writes: [BatchWrite]) {
        self.table = table
        self.writes = writes
    }
}

/// One write of a `BatchWriteItem`.
public enum BatchWrite: Equatable, Sendable {
    case put(Item)
    /// The key attributes as the client sent them.
    case delete(key: Item)
}

/// The response to `BatchWriteItem`.
public struct BatchWriteItemResponse: Equatable, Sendable {
    public var unprocessed: [BatchWriteTableWrites]
    public var consumed: [ConsumedCapacity]
    /// The item collection sizes of tables with local indexes, if requested.
    public var collections: [TableItemCollectionSizes]

    public init(
        unprocessed: [BatchWriteTableWrites] = [],
        consumed: [ConsumedCapacity] = [],
        collections: [TableItemCollectionSizes] = []
    ) {
        self.unprocessed = unprocessed
        self.consumed = consumed
        self.collections = collections
    }
}

extension ServiceOperation {
    public static let batchWriteItem = ServiceOperation(
        "BatchWriteItem",
        "up to 25 writes; not atomic",
        .write,
        .writes
    ) { (reader) throws(ServiceError) in
        var tables: [BatchWriteTableWrites] = []
        var problem: ServiceError?
        var hasBadCount = false
        var missing: [(table: String, position: Int, member: String)] = []
        var total = 0
        let members = try BatchRequestParameters(
            &reader,
            "BatchWriteItemInput",
            "java.util.List<\(JSONTypeMismatch.namespace)WriteRequest>",
            ReturnMetricsOptions(isWrite: true)
        ) { (reader, table) throws(ServiceError) in
            var writes = BatchWriteTableWrites(table: table, writes: [])
            try reader.beginArray(.list)
            var count = 0
            let decodedMax = BatchRequestParameters.decodedMax
            while try reader.nextElement(counting: &count, decodedMax: decodedMax) {
                let entry = try BatchWriteEntry(&reader)
                total += 1
                if let write = entry.write, total <= BatchWriteItemRequest.writesMax {
                    writes.writes.append(write)
                }
                problem = problem ?? entry.problem
                for member in entry.missing { missing.append((table, count, member)) }
            }
            if count < 1 || count > BatchWriteItemRequest.writesMax { hasBadCount = true }
            tables.append(writes)
        }
        var constraints = ConstraintValidator()
        let (consumed, returnsSizes) = try members.checkConstraints("BatchWriteItem", &constraints)
        if hasBadCount {
            constraints.addViolation(
                members.shown,
                at: "requestItems",
                "Map value must satisfy constraint: [\(ConstraintValidator.lengthAtMost)25, "
                    + "\(ConstraintValidator.lengthAtLeast)1]"
            )
        }
        for (table, position, member) in missing {
            constraints.checkNotNull(
                false,
                at: "requestItems.\(table).member.\(position).member.\(member)"
            )
        }
        try constraints.throwIfViolated()
        if let problem { throw problem }
        guard total <= BatchWriteItemRequest.writesMax else {
            throw .validation("Too many items requested for the BatchWriteItem call")
        }
        var request = BatchWriteItemRequest(tables: tables)
        request.returnConsumedCapacity = consumed
        request.returnsCollectionSizes = returnsSizes
        return .batchWriteItem(request)
    }
}

/// One parsed `PutRequest` or `DeleteRequest` of a BatchWriteItem, or its validation error.
private struct BatchWriteEntry {
    var write: BatchWrite?
    var problem: ServiceError?
    /// The required members that are not there.
    var missing: [String] = []

    init(_ reader: inout RequestReader) throws(ServiceError) {
        let notOne = ServiceError.validation(AttributeReader.severalTypes)
        guard try reader.hasNonNullValue() else {
            self.problem = notOne
            return
        }
        var count = 0
        try reader.beginObject(.valueStructure("WriteRequest"))
        while let name = try reader.nextMember() {
            if reader.json.stringEquals(name, "PutRequest") {
                try self.readWriteRequest(&reader, shape: "PutRequest", member: "Item") { .put($0) }
            } else if reader.json.stringEquals(name, "DeleteRequest") {
                try self.readWriteRequest(&reader, shape: "DeleteRequest", member: "Key") {
                    .delete(key: $0)
                }
            } else {
                try reader.skipValue()
                continue
            }
            count += 1
        }
        if count != 1 { self.problem = notOne }
    }

    /// Reads the one map that a write request holds.
    private mutating func readWriteRequest(
        _ reader: inout RequestReader,
        shape: String,
        member: StaticString,
        makeWrite write: (Item) -> BatchWrite
    ) throws(ServiceError) {
        var isThere = false
        try reader.beginObject(.fieldStructure(shape))
        while let name = try reader.nextMember() {
            guard reader.json.stringEquals(name, member) else {
                try reader.skipValue()
                continue
            }
            guard !isThere else { throw reader.duplicateMemberError() }
            isThere = true
            let (item, problem) = try ItemParameters.readAttributes(&reader)
            self.problem = self.problem ?? problem?.makeError(.plain)
            guard let item, self.problem == nil else { continue }
            let found = write(item)
            if case .put = found, item.isTooLarge {
                self.problem = .itemTooLarge
            } else {
                self.write = found
            }
        }
        if !isThere {
            self.missing.append(
                ConstraintValidator.memberPath(shape) + "."
                    + ConstraintValidator.memberPath("\(member)")
            )
        }
    }
}

extension JSONWriter {
    mutating func writeBatchWriteResponse(_ response: BatchWriteItemResponse) {
        self.beginObject("UnprocessedItems")
        for table in response.unprocessed { self.writeBatchWriteTable(table) }
        self.endObject()
        self.writeConsumedCapacities(response.consumed)
        self.writeCollectionMetrics(response.collections)
    }

    /// A member of `RequestItems` or `UnprocessedItems`.
    public mutating func writeBatchWriteTable(_ table: BatchWriteTableWrites) {
        self.writeName(table.table)
        self.beginArray()
        for write in table.writes {
            self.beginObject()
            switch write {
            case .put(let item):
                self.beginObject("PutRequest")
                self.writeItemMember("Item", item)
            case .delete(let key):
                self.beginObject("DeleteRequest")
                self.writeItemMember("Key", key)
            }
            self.endObject()
            self.endObject()
        }
        self.endArray()
    }
}
