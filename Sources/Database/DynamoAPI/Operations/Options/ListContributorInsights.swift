import HTTP
import JSON

/// A request for a page of the tables and indexes that have Contributor Insights.
public struct ListInsightsRequest: Equatable, Sendable {
    /// The table to list, or nil for all tables.
    public var table: String?
    /// The previous page's last entry, either a table name or `table/index`.
    public var after: String?
    /// 1…100.
    public var limit: Int
}

extension ServiceOperation {
    public static let listContributorInsights = ServiceOperation(
        "ListContributorInsights",
        "those that are not disabled",
        members: "TableName string(1..1024), NextToken string, MaxResults integer(0..100)",
        isTableOptional: true
    ) { tree in
        let request = ListInsightsRequest(
            table: tree.hasMember("TableName") ? tree.table : nil,
            after: tree.string(named: "NextToken"),
            limit: tree.integer(named: "MaxResults").flatMap { $0 > 0 ? $0 : nil } ?? 100
        )
        return .table(.option(.listInsights(request)))
    }
}

extension OperationResponse {
    public static func contributorInsightsPage(_ page: [InsightsDescription], next: String?)
        -> OperationResponse
    {
        .encodedJSONObject { writer in
            writer.writeObjectArray("ContributorInsightsSummaries", page) {
                $0.writeInsightsSummary($1)
            }
            if let next { writer.writeMember("NextToken", next) }
        }
    }
}
