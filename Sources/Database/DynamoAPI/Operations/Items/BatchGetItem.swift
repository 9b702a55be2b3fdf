public import DataModel
public import JSON

/// `BatchGetItem`: 1…100 keys, each table once, tables in the order of the request.
public struct BatchGetItemRequest: Equatable, Sendable {
    static let keysMax = 100

    public var tables: [BatchGetTableKeys]
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none

    public init(tables: [BatchGetTableKeys]) { self.tables = tables }
}

/// The keys that `BatchGetItem` reads of one table; also the form of `UnprocessedKeys`.
public struct BatchGetTableKeys: Equatable, Sendable {
    public var table: String
    public var keys: [Item]
    /// Nil unless the request has it, which ``BatchGetItemResponse/unprocessed`` repeats.
    public var consistentRead: Bool?
    public var projection: [UInt8]?
    /// `AttributesToGet`; never with an expression.
    public var attributesToGet: [[UInt8]]?
    /// The expression attribute names; reads by key have no values.
    public var bindings = ExpressionBindings()

    public init(table: String, keys: [Item]) {
        self.table = table
        self.keys = keys
    }
}

/// The response to `BatchGetItem`.
public struct BatchGetItemResponse: Equatable, Sendable {
    /// One entry for each table of the request.
    public var results: [BatchGetResult]
    /// The keys to retry, omitting tables that have none left.
    public var unprocessed: [BatchGetTableKeys]
    /// The consumed capacity, or empty if it was not requested.
    public var consumed: [ConsumedCapacity]

    public init(
        results: [BatchGetResult],
        unprocessed: [BatchGetTableKeys] = [],
        consumed: [ConsumedCapacity] = []
    ) {
        self.results = results
        self.unprocessed = unprocessed
        self.consumed = consumed
    }
}

/// The items that a `BatchGetItem` found in one table.
public struct BatchGetResult: Equatable, Sendable {
    public var table: String
    public var items: [Item]

    public init(table: String, items: [Item]) {
        self.table = table
        self.items = items
    }
}

extension ServiceOperation {
    public static let batchGetItem = ServiceOperation(
        "BatchGetItem",
        "up to 100 keys and 16 MB; the rest unprocessed",
        .read,
        .reads
    ) { (reader) throws(ServiceError) in
        var tables: [BatchGetParameters] = []
        let members = try BatchRequestParameters(
            &reader,
            "BatchGetItemInput",
            JSONTypeMismatch.namespace + "KeysAndAttributes",
            ReturnMetricsOptions(isWrite: false)
        ) { (reader, table) throws(ServiceError) in
            tables.append(try BatchGetParameters(&reader, table: table))
        }
        var constraints = ConstraintValidator()
        let (consumed, _) = try members.checkConstraints("BatchGetItem", &constraints)
        for table in tables { table.checkConstraints(&constraints) }
        try constraints.throwIfViolated()
        if tables.contains(where: { $0.projection != nil }),
            tables.contains(where: { $0.attributesToGet != nil })
        {
            throw .validation(
                "Can not use both expression and non-expression parameters in the same request: "
                    + "Non-expression parameters: {AttributesToGet} "
                    + "Expression parameters: {ProjectionExpression}"
            )
        }
        var total = 0
        var request = BatchGetItemRequest(tables: [])
        request.returnConsumedCapacity = consumed
        for table in tables {
            request.tables.append(try table.validated())
            total += table.keys.count
            guard total <= BatchGetItemRequest.keysMax else {
                throw .validation("Too many items requested for the BatchGetItem call")
            }
        }
        return .batchGetItem(request)
    }
}

/// One table's part of a BatchGetItem request, parsed but not yet validated.
private struct BatchGetParameters {
    let table: String
    /// The number of keys, or nil if `Keys` is absent.
    private(set) var keyCount: Int?
    private(set) var keys: [Item] = []
    private var problem: AttributeViolation?
    private var consistentRead: Bool?
    private(set) var projection: [UInt8]?
    private var names: [NameBinding]?
    private(set) var attributesToGet: [[UInt8]]?

    init(_ reader: inout RequestReader, table: String) throws(ServiceError) {
        self.table = table
        try reader.beginObject(.valueStructure("KeysAndAttributes"))
        while let name = try reader.nextMember() {
            let parameter = ItemParameter.find(named: name, in: reader.json)
            if reader.json.stringEquals(name, "Keys") {
                try self.readKeys(&reader)
            } else if parameter == .consistentRead {
                self.consistentRead = try reader.readBool()
            } else if parameter == .projectionExpression {
                self.projection = try reader.readStringBytes()
            } else if parameter == .expressionAttributeNames {
                self.names = try ExpressionBindingsReader.readNames(&reader)
            } else if parameter == .attributesToGet {
                self.attributesToGet = try ItemParameters.readAttributeNames(&reader)
            } else {
                try reader.skipValue()
            }
        }
    }

    private mutating func readKeys(_ reader: inout RequestReader) throws(ServiceError) {
        guard self.keyCount == nil else { throw reader.duplicateMemberError() }
        var count = 0
        try reader.beginArray(.list)
        let decodedMax = BatchRequestParameters.decodedMax
        while try reader.nextElement(counting: &count, decodedMax: decodedMax) {
            let (key, problem) = try ItemParameters.readAttributes(&reader, areKey: true)
            if let key { self.keys.append(key) }
            self.problem = self.problem ?? problem
        }
        self.keyCount = count
    }

    func checkConstraints(_ constraints: inout ConstraintValidator) {
        let path = "requestItems.\(self.table).member."
        let hidden = "RequestItems.\(self.table).member.Keys"
        if let count = self.keyCount {
            constraints.checkLength(count, in: 1...BatchGetItemRequest.keysMax, member: hidden)
        } else {
            constraints.checkNotNull(false, at: path + "keys")
        }
        if let names = self.attributesToGet, names.isEmpty {
            constraints.addViolation(
                "[]",
                at: path + "attributesToGet",
                ConstraintValidator.lengthAtLeast + "1"
            )
        }
    }

    func validated() throws(ServiceError) -> BatchGetTableKeys {
        if self.names != nil, self.projection == nil {
            throw .validation(
                "ExpressionAttributeNames can only be specified when using expressions"
            )
        }
        if let problem = self.problem { throw problem.makeError(.plain) }
        try ItemParameters.checkDistinctAttributes(self.attributesToGet, .plain)
        for index in self.keys.indices.dropFirst()
        where self.keys[..<index].contains(self.keys[index]) {
            throw .validation("Provided list of item keys contains duplicates")
        }
        var table = BatchGetTableKeys(table: self.table, keys: self.keys)
        table.consistentRead = self.consistentRead
        table.projection = self.projection
        table.attributesToGet = self.attributesToGet
        table.bindings = ExpressionBindings(names: self.names)
        return table
    }
}

extension JSONWriter {
    mutating func writeBatchGetResponse(_ response: BatchGetItemResponse) {
        self.beginObject("Responses")
        for result in response.results {
            self.writeName(result.table)
            self.beginArray()
            for item in result.items { self.writeItem(item) }
            self.endArray()
        }
        self.endObject()
        self.beginObject("UnprocessedKeys")
        for table in response.unprocessed { self.writeBatchGetTable(table) }
        self.endObject()
        self.writeConsumedCapacities(response.consumed)
    }

    /// A member of `RequestItems` or `UnprocessedKeys`.
    public mutating func writeBatchGetTable(_ table: BatchGetTableKeys) {
        self.writeName(table.table)
        self.beginObject()
        self.writeArray("Keys", table.keys) { $0.writeItem($1) }
        if let isConsistent = table.consistentRead {
            self.writeMember("ConsistentRead", isConsistent)
        }
        if let projection = table.projection {
            self.writeMember("ProjectionExpression", projection)
        }
        if let attributes = table.attributesToGet {
            self.writeArray("AttributesToGet", attributes) { $0.writeString($1) }
        }
        if let names = table.bindings.names {
            self.beginObject("ExpressionAttributeNames")
            for binding in names {
                binding.placeholder.withUnsafeBytes { self.writeName($0) }
                self.writeString(binding.name)
            }
            self.endObject()
        }
        self.endObject()
    }
}
