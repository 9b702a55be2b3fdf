import DataModel
import HTTP
import Service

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

    func schema(_ context: JobContext) throws(JobFailure) -> KeySchema {
        let table = try self.describe(context)
        let keys = (table["KeySchema"]?.array ?? []).map { element in
            let name = element["AttributeName"]
            let defined = table["AttributeDefinitions"]?.array?.first {
                $0["AttributeName"] == name
            }
            let type = defined?["AttributeType"]
            return KeyAttribute(
                name: Array((name?.string ?? "").utf8),
                type: type == "N" ? .number : type == "B" ? .binary : .string
            )
        }
        guard let first = keys.first else { throw JobFailure("BadAnswer", "a table without a key") }
        return KeySchema(partitionKey: first, sortKey: keys.dropFirst().first)
    }
}
