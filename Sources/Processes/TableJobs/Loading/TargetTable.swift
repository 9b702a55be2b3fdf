import DynamoAPI
import ImportExportFormats
import JSON

/// The table that an order names.
struct TargetTable {
    let region: String
    let known: KnownTable

    init(_ order: JSONValue) throws(JobFailure) {
        self.region = try order.required("region", \.string)
        self.known = KnownTable(
            name: try order.required("table", \.string),
            id: try order.required("tableId", \.string)
        )
    }

    /// As the operations of the supervisor name it.
    var members: JSONValue {
        ["TableName": .string(self.known.name), "TableId": .string(self.known.id)]
    }

    /// What DescribeTable says of it, and not of another of its name.
    func describe(_ context: JobContext) throws(JobFailure) -> JSONValue {
        let body: JSONValue = ["TableName": .string(self.known.name)]
        let table = try context.ask("DescribeTable", body, in: self.region)["Table"]
        guard let table, table["TableId"]?.string == self.known.id else {
            throw JobFailure("ResourceNotFoundException", "table \(self.known.name) was deleted")
        }
        return table
    }

    /// Its key, and what else it asks of items.
    func rules(_ context: JobContext) throws(JobFailure) -> ItemRules {
        guard let rules = ItemRules(try self.describe(context)) else {
            throw JobFailure("BadAnswer", "a table without a key")
        }
        return rules
    }
}
