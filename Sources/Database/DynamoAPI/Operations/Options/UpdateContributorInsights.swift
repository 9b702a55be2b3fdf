import HTTP

extension ServiceOperation {
    public static let updateContributorInsights = ServiceOperation(
        "UpdateContributorInsights",
        "of a table or a global index, in one region",
        members: """
            TableName string, IndexName name, ContributorInsightsAction! ENABLE|DISABLE
            ContributorInsightsMode \(APIEnums.insightsMode.alternatives)
            """
    ) { tree in
        let mode = tree.choice("ContributorInsightsMode", of: APIEnums.insightsMode)
        let isEnabled = tree.string("ContributorInsightsAction") == "ENABLE"
        let change = TableOptionOperation.updateInsights(
            table: tree.table,
            index: tree.string("IndexName"),
            mode: isEnabled ? mode ?? .accessedAndThrottledKeys : nil
        )
        return .table(.option(change))
    }
}

extension OperationResponse {
    public static func insightsChanged(_ insights: InsightsDescription) -> OperationResponse {
        .preencoded { $0.write(summary: insights) }
    }
}
