import DataModel
import JSON

/// The members shared by BatchGetItem and BatchWriteItem: `RequestItems` and the return options.
struct BatchRequestParameters {
    /// The tables of `RequestItems`; nil without it.
    var tables: [String]?
    var options: ReturnMetricsOptions
    /// `RequestItems`, kept only if it has an invalid table name and is short enough to quote.
    private var rejectedItems: JSONValue?

    /// The elements of one table's list that are decoded: ten times the longest valid list.
    static let decodedMax = 1_000

    private static let quotedBytesMax = 16 << 10

    /// Reads a batch request, calling `readTable` for each table's value in `RequestItems`.
    init(
        _ reader: inout RequestReader,
        _ shape: String,
        _ element: String,
        _ options: ReturnMetricsOptions,
        _ readTable: (inout RequestReader, String) throws(ServiceError) -> Void
    ) throws(ServiceError) {
        self.options = options
        try reader.beginObject(.valueStructure(shape))
        while let name = try reader.nextMember() {
            if reader.json.stringEquals(name, "RequestItems") {
                guard self.tables == nil else { throw reader.duplicateMemberError() }
                var tables: [String] = []
                var seen: Set<String> = []
                let start = reader.json.offset
                try reader.beginObject(.map(of: element))
                while let table = try reader.nextName() {
                    let identifier = reader.json.decodeString(table)
                    reader.arns.recordIfARN(identifier)
                    try TableNameParser.checkBatchARN(identifier, in: reader.region)
                    let table = TableNameParser.tableName(from: identifier)
                    guard seen.insert(table).inserted else { throw reader.duplicateMemberError() }
                    tables.append(table)
                    try readTable(&reader, table)
                }
                self.tables = tables
                let range = start..<reader.json.offset
                if range.count <= Self.quotedBytesMax,
                    !tables.allSatisfy(TableNameParser.isValidName)
                {
                    self.rejectedItems = try? JSONValue(parsing: reader.json.bytes(of: range))
                }
            } else {
                try self.options.readOrSkipMember(name, &reader)
            }
        }
        try reader.expectEnd()
    }

    /// An abbreviated form of the map as it appears in DynamoDB's error messages.
    var shown: String {
        "{" + (self.tables ?? []).map { $0 + "=[...]" }.joined(separator: ", ") + "}"
    }

    /// Quotes the map as DynamoDB does: as JSON for reads, and as Java objects for writes.
    private func quoteItems(for operation: String) -> String {
        guard let items = self.rejectedItems else { return self.shown }
        if operation == "BatchGetItem" {
            return String(decoding: items.serialized(), as: UTF8.self)
        }
        let tables = (items.members ?? []).map { table -> String in
            guard case .array(let writes) = table.value else { return "\(table.name)=null" }
            return "\(table.name)=[\(writes.map(Self.quoteWrite).joined(separator: ", "))]"
        }
        return "{\(tables.joined(separator: ", "))}"
    }

    /// Quotes a write without its attribute values, whose form varies on AWS.
    private static func quoteWrite(_ write: JSONValue) -> String {
        func quote(_ shape: String, member: String) -> String {
            guard let attributes = write[shape]?[member]?.members else { return "null" }
            let names = attributes.map { "\($0.name)=..." }.joined(separator: ", ")
            return "\(shape)(\(member.lowercased())={\(names)}, workloadProfileName=null)"
        }
        return "WriteRequest(putRequest=\(quote("PutRequest", member: "Item")), "
            + "deleteRequest=\(quote("DeleteRequest", member: "Key")))"
    }

    /// Validates everything except the per-table values.
    ///
    /// An empty map is rejected immediately, with an operation-specific message.
    func checkConstraints(
        _ operation: String,
        _ constraints: inout ConstraintValidator
    ) throws(ServiceError) -> (ReturnConsumedCapacity, returnsSizes: Bool) {
        if self.tables?.isEmpty == true {
            guard operation == "BatchGetItem" else {
                throw .validation("The requestItems parameter is required for \(operation)")
            }
            var constraints = ConstraintValidator()
            constraints.addViolation(
                member: "RequestItems",
                ConstraintValidator.lengthAtLeast + "1"
            )
            try constraints.throwIfViolated()
        }
        let options = self.options.validatedOptions(&constraints)
        constraints.checkNotNull(self.tables != nil, at: "requestItems")
        if self.tables?.allSatisfy(TableNameParser.isValidName) == false {
            constraints.addViolation(
                self.quoteItems(for: operation),
                at: "requestItems",
                "Map keys must satisfy constraint: [\(ConstraintValidator.lengthAtMost)255, "
                    + "\(ConstraintValidator.lengthAtLeast)3, Member must satisfy regular "
                    + "expression pattern: \(ConstraintValidator.namePattern)]"
            )
        }
        return options
    }
}
