import DataModel
import JSON

/// The members of the requests on items.
enum ItemParameter: UInt8, CaseIterable {
    case tableName, indexName, item, key, exclusiveStartKey
    case conditionExpression, updateExpression, projectionExpression, filterExpression
    case keyConditionExpression, expressionAttributeNames, expressionAttributeValues
    case returnValues, returnValuesOnConditionCheckFailure, returnConsumedCapacity
    case returnItemCollectionMetrics, select, limit, segment, totalSegments
    case consistentRead, scanIndexForward
    // The legacy parameters that predate expressions.
    case expected, conditionalOperator, attributeUpdates, keyConditions, queryFilter, scanFilter
    case attributesToGet

    /// The JSON names, in case order.
    private static let names: [StaticString] = [
        "TableName", "IndexName", "Item", "Key", "ExclusiveStartKey", "ConditionExpression",
        "UpdateExpression", "ProjectionExpression", "FilterExpression", "KeyConditionExpression",
        "ExpressionAttributeNames", "ExpressionAttributeValues", "ReturnValues",
        "ReturnValuesOnConditionCheckFailure", "ReturnConsumedCapacity",
        "ReturnItemCollectionMetrics", "Select", "Limit", "Segment", "TotalSegments",
        "ConsistentRead", "ScanIndexForward", "Expected", "ConditionalOperator", "AttributeUpdates",
        "KeyConditions", "QueryFilter", "ScanFilter", "AttributesToGet",
    ]

    var name: StaticString { Self.names[Int(self.rawValue)] }

    /// The parameters indexed by name length, which narrows a lookup to a few candidates.
    private static let byLength: [[ItemParameter]] = {
        var table: [[ItemParameter]] = []
        for parameter in Self.allCases {
            let length = parameter.name.utf8CodeUnitCount
            while table.count <= length { table.append([]) }
            table[length].append(parameter)
        }
        return table
    }()

    /// The member with this name, or nil.
    static func find(named text: JSONStringSpan, in json: JSONReader) -> ItemParameter? {
        if json.stringEquals(text, "TableName") { return .tableName }
        if json.stringEquals(text, "Key") { return .key }
        if json.stringEquals(text, "Item") { return .item }
        guard text.range.count < self.byLength.count else { return nil }
        for candidate in self.byLength[text.range.count]
        where json.stringEquals(text, candidate.name) {
            return candidate
        }
        return nil
    }
}

/// A set of ``ItemParameter``.
struct ItemParameterSet: OptionSet {
    var rawValue: UInt32

    init(rawValue: UInt32) { self.rawValue = rawValue }

    init(_ parameters: [ItemParameter]) {
        self.rawValue = parameters.reduce(0) { $0 | 1 << UInt32($1.rawValue) }
    }

    func contains(_ parameter: ItemParameter) -> Bool {
        self.rawValue >> UInt32(parameter.rawValue) & 1 == 1
    }

    mutating func insert(_ parameter: ItemParameter) {
        self.rawValue |= 1 << UInt32(parameter.rawValue)
    }
}

/// The members of one request on items, typed but not yet checked against each other.
struct ItemParameters {
    let style: ValidationErrorFormat
    /// The members that the request contains.
    private(set) var present = ItemParameterSet(rawValue: 0)
    /// Empty if absent, because copying an optional string is a call into the runtime.
    private var tableText = ""
    var table: String? { self.present.contains(.tableName) ? self.tableText : nil }
    var index: String?
    var item: Item?
    var itemProblem: AttributeViolation?
    var key: Item?
    var keyProblem: AttributeViolation?
    var startKey: Item?
    var startKeyProblem: AttributeViolation?
    var condition: [UInt8]?
    var update: [UInt8]?
    var projection: [UInt8]?
    var filter: [UInt8]?
    var keyCondition: [UInt8]?
    var names: [NameBinding]?
    var values: [ValueBinding]?
    var valuesProblem: ServiceError?
    var returnValues: String?
    var onConditionFailure: String?
    var consumedCapacity: String?
    var collectionMetrics: String?
    var select: String?
    var limit: Int?
    var segment: Int?
    var totalSegments: Int?
    var consistentRead = false
    var scansForward = true
    /// The legacy parameters, stored separately because most requests have none.
    var legacy: LegacyParameters?

    /// Reads an object's members; those that the operation does not have are only skipped.
    init(
        _ reader: inout RequestReader,
        accepting accepted: ItemParameterSet,
        _ expected: ExpectedJSONType
    ) throws(ServiceError) {
        self.style = reader.style
        try reader.beginObject(expected)
        while let name = try reader.nextMember() {
            guard let parameter = ItemParameter.find(named: name, in: reader.json),
                accepted.contains(parameter)
            else {
                try reader.skipValue()
                continue
            }
            guard !self.present.contains(parameter) else { throw reader.duplicateMemberError() }
            self.present.insert(parameter)
            try self.readParameter(parameter, &reader)
        }
    }

    /// Reads a complete request body.
    init(
        request shape: String,
        _ reader: inout RequestReader,
        _ accepted: ItemParameterSet,
        _ style: ValidationErrorFormat = .plain
    ) throws(ServiceError) {
        reader.style = style
        try self.init(&reader, accepting: accepted, .valueStructure(shape))
        try reader.expectEnd()
    }

    private mutating func readParameter(
        _ parameter: ItemParameter,
        _ reader: inout RequestReader
    ) throws(ServiceError) {
        switch parameter {
        case .tableName:
            let text = try reader.readString()
            guard TableNameParser.isARN(text) else {
                self.tableText = text
                return
            }
            reader.arns.recordIfARN(text)
            // A transaction validates the ARN later, with its other members.
            guard self.style != .uncounted else {
                if TableARNError(text, in: reader.region) == .otherAccount { throw .otherAccount }
                self.tableText = text
                return
            }
            try TableNameParser.checkItemARN(text, in: reader.region)
            self.tableText = TableNameParser.tableName(from: text)
        case .indexName: self.index = try reader.readString()
        case .item: (self.item, self.itemProblem) = try Self.readAttributes(&reader)
        case .key: (self.key, self.keyProblem) = try Self.readAttributes(&reader, areKey: true)
        case .exclusiveStartKey:
            (self.startKey, self.startKeyProblem) = try Self.readAttributes(&reader, areKey: true)
        case .conditionExpression: self.condition = try reader.readStringBytes()
        case .updateExpression: self.update = try reader.readStringBytes()
        case .projectionExpression: self.projection = try reader.readStringBytes()
        case .filterExpression: self.filter = try reader.readStringBytes()
        case .keyConditionExpression: self.keyCondition = try reader.readStringBytes()
        case .expressionAttributeNames: self.names = try ExpressionBindingsReader.readNames(&reader)
        case .expressionAttributeValues:
            (self.values, self.valuesProblem) = try ExpressionBindingsReader.readValues(&reader)
        case .returnValues: self.returnValues = try reader.readString()
        case .returnValuesOnConditionCheckFailure:
            self.onConditionFailure = try reader.readString()
        case .returnConsumedCapacity: self.consumedCapacity = try reader.readString()
        case .returnItemCollectionMetrics: self.collectionMetrics = try reader.readString()
        case .select: self.select = try reader.readString()
        case .limit: self.limit = try reader.readInteger()
        case .segment: self.segment = try reader.readInteger()
        case .totalSegments: self.totalSegments = try reader.readInteger()
        case .consistentRead: self.consistentRead = try reader.readBool()
        case .scanIndexForward: self.scansForward = try reader.readBool()
        case .expected, .conditionalOperator, .attributeUpdates, .keyConditions, .queryFilter,
            .scanFilter, .attributesToGet:
            let legacy = self.legacy ?? LegacyParameters()
            try legacy.readParameter(parameter, &reader)
            self.legacy = legacy
        }
    }

    // MARK: Checked members

    /// Returns the table's name if it is valid and the request has no other member than `subject`.
    ///
    /// Most GetItem, PutItem and DeleteItem requests have this form, and need no other check than
    /// that of their attributes. `ConsistentRead` is always valid and does not count.
    func tableNameIfSimpleRequest(requiring subject: ItemParameter) -> String? {
        var expected = ItemParameterSet(rawValue: 0)
        expected.insert(.tableName)
        expected.insert(subject)
        if self.present.contains(.consistentRead) { expected.insert(.consistentRead) }
        guard self.present == expected, TableNameParser.isValidName(self.tableText) else {
            return nil
        }
        return self.tableText
    }

    /// Checks that expressions, their bindings and legacy parameters are compatible.
    func checkExpressions(
        _ expressions: [ItemParameter],
        legacy: [ItemParameter]
    ) throws(ServiceError) {
        // Fast path: most requests have neither bindings nor legacy parameters.
        if !self.present.isDisjoint(with: Self.conflictCandidates) {
            try self.checkExpressionConflicts(expressions: expressions, legacy: legacy)
        }
    }

    private static let conflictCandidates = ItemParameterSet([
        .expressionAttributeNames, .expressionAttributeValues, .expected, .conditionalOperator,
        .attributeUpdates, .keyConditions, .queryFilter, .scanFilter, .attributesToGet,
    ])

    func checkedItem() throws(ServiceError) -> Item {
        if let problem = self.itemProblem { throw problem.makeError(self.style) }
        return self.item ?? Item()
    }

    func checkedKey() throws(ServiceError) -> Item {
        if let problem = self.keyProblem { throw problem.makeError(self.style) }
        return self.key ?? Item()
    }

    // MARK: Parts of requests

    static func readAttributes(
        _ reader: inout RequestReader,
        areKey: Bool = false
    ) throws(ServiceError) -> (Item?, AttributeViolation?) {
        // Packed attributes are shorter than their JSON, so most items never grow their buffer.
        let capacity = min(reader.json.remainingCount, areKey ? 128 : 2_048)
        var attributes = AttributeReader(reserving: capacity, reader.style)
        let item = try attributes.readItem(&reader)
        return (item, attributes.problem)
    }

    static func readAttributeNames(_ reader: inout RequestReader) throws(ServiceError) -> [[UInt8]]
    {
        var names: [[UInt8]] = []
        try reader.beginArray(.list)
        while try reader.nextElement() { names.append(try reader.readStringBytes()) }
        return names
    }

    var bindings: ExpressionBindings { ExpressionBindings(names: self.names, values: self.values) }
}
