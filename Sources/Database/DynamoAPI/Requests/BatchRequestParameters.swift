import DataModel
import JSON

/// The members shared by BatchGetItem and BatchWriteItem: `RequestItems` and the return options.
struct BatchRequestParameters {
    /// The tables of `RequestItems`; nil without it.
    var tables: [String]?
    var options: ReturnMetricsOptions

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
                self.shown,
                at: "requestItems",
                "Map keys must satisfy constraint: [\(ConstraintValidator.lengthAtMost)255, "
                    + "\(ConstraintValidator.lengthAtLeast)3, Member must satisfy regular "
                    + "expression pattern: \(ConstraintValidator.namePattern)]"
            )
        }
        return options
    }
}
