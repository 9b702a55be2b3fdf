import DynamoAPI
import Primitives

/// Contributor Insights: the catalog keeps whether they are on, and the nodes count the keys.
///
/// Rules and texts are those of findings 89 to 95, 116 and 340 to 343 of ack-api-quirks.
extension ControlPlane {
    func insights(of table: TableRecord, _ holder: TableRecord.Holder) -> InsightsDescription {
        var description = InsightsDescription(table: table.name, index: table.index(holder)?.name)
        guard let insights = table[holder].state.insights else { return description }
        description.isEnabled = insights.enabledAt != nil
        description.isChanging =
            self.rounds.delay > 0
            && self.wall.nanoseconds < insights.changedAt.nanoseconds &+ self.rounds.delay
        description.mode = insights.mode
        description.changedAt = insights.changedAt
        description.rules = table.insightRules(of: table.id(of: holder))
        return description
    }

    /// Switches them on in a mode, or off; what is so already stays as it is.
    func changeInsights(
        of table: inout TableRecord,
        _ holder: TableRecord.Holder,
        to mode: InsightsMode?
    ) throws(ServiceError) -> OperationResponse {
        guard table.index(holder)?.serves != false else {
            throw .validation("IndexStatus must be ACTIVE to enable ContributorInsights.")
        }
        let present = table[holder].state.insights
        guard mode != (present?.enabledAt == nil ? nil : present?.mode) else {
            return .insightsChanged(self.insights(of: table, holder))
        }
        table[holder].state.insights = Insights(
            mode: mode ?? present?.mode ?? .accessedAndThrottledKeys,
            enabledAt: mode == nil ? nil : present?.enabledAt ?? self.wall,
            changedAt: self.wall
        )
        var answer = self.insights(of: table, holder)
        answer.isChanging = true
        return .insightsChanged(answer)
    }

    /// By the names of the tables, each before its indexes.
    func insights(_ request: ListInsightsRequest) throws(ServiceError) -> OperationResponse {
        var tables = self.catalog.visibleTables
        if let name = request.table { tables = [try self.table(named: name)] }
        let path = { (insights: InsightsDescription) in
            insights.table + (insights.index.map { "/" + $0 } ?? "")
        }
        let all = tables.flatMap { table in table.holders.map { self.insights(of: table, $0) } }
            .filter { ($0.isEnabled || $0.isChanging) && path($0) > request.after ?? "" }
            .sorted { path($0) < path($1) }
        let page = Array(all.prefix(request.limit))
        return .insights(page, next: page.count < all.count ? page.last.map(path) : nil)
    }
}
