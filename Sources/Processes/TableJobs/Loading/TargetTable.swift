import DynamoAPI
import ImportExportFormats
import JSON

/// The table that a job specification names.
struct TargetTable {
    let region: String
    let known: TableNameAndID

    init(_ spec: JSONValue) throws(JobFailure) {
        self.region = try spec.required("region", \.string)
        self.known = TableNameAndID(
            name: try spec.required("table", \.string),
            id: try spec.required("tableId", \.string)
        )
    }

    /// The fields that identify the table in internal operations.
    var requestFields: JSONValue {
        ["TableName": .string(self.known.name), "TableId": .string(self.known.id)]
    }

    /// Returns the table's description, or throws if it was deleted or replaced by one of the same
    /// name.
    func describe(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let body: JSONValue = ["TableName": .string(self.known.name)]
        let table = try context.send("DescribeTable", body, in: self.region)["Table"]
        guard let table, table["TableId"]?.string == self.known.id else {
            throw JobFailure("ResourceNotFoundException", "table \(self.known.name) was deleted")
        }
        return table
    }

    /// Returns the table's key schema and its other constraints on items.
    func itemRules(_ context: JobContext) throws(JobFailure) -> ImportItemValidator {
        guard let rules = ImportItemValidator(try self.describe(context)) else {
            throw JobFailure("BadAnswer", "a table without a key")
        }
        return rules
    }
}
