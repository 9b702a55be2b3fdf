import JSON
import RequestFaults

extension InjectedErrorResponse {
    private static let limitedReads = [
        "DescribeExport", "ListExports", "ListImports", "GetRecords",
    ]

    /// Whether ``canDynamoDBReturn(for:tables:)`` needs the descriptions of the request's tables.
    var dependsOnTables: Bool {
        self.name.hasPrefix("ItemCollectionSize") || self.name.hasPrefix("ReplicatedWrite")
    }

    /// Whether DynamoDB's API model and the tables' shapes allow this error for a request.
    func canDynamoDBReturn(for request: RequestSummary, tables: [JSONValue]) -> Bool {
        let operation = request.operation
        switch self.name {
        case "ItemCollectionSizeLimitExceededException":
            return tables.contains { !$0.arrayMember("LocalSecondaryIndexes").isEmpty }
        case "ReplicatedWriteConflictException":
            return tables.contains { $0["MultiRegionConsistency"] == "STRONG" }
        case "ProvisionedThroughputExceededException", "RequestLimitExceeded":
            return !request.parts.isEmpty
        case "LimitExceededException":
            return Self.limitedReads.contains(operation)
                || !["Describe", "List", "Get"].contains(where: operation.hasPrefix)
        default: return true
        }
    }
}
