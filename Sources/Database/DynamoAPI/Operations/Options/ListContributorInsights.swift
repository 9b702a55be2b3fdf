import HTTP
import JSON

/// `ListContributorInsights`: a page of the tables and indexes that have them.
public struct ListInsightsRequest: Equatable, Sendable {
    /// Nil for all tables.
    public var table: String?
    /// The last of the page before: a table, or `table/index`.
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
            table: tree.has("TableName") ? tree.table : nil,
            after: tree.string("NextToken"),
            limit: tree.integer("MaxResults").flatMap { $0 > 0 ? $0 : nil } ?? 100
        )
        return .table(.option(.listInsights(request)))
    }
}

extension OperationResponse {
    public static func insights(_ page: [InsightsDescription], next: String?) -> OperationResponse {
        .written { writer in
            writer.objects("ContributorInsightsSummaries", page) { $0.write(summary: $1) }
            if let next { writer.member("NextToken", next) }
        }
    }
}
