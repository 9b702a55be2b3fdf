import JSON
public import Primitives

/// The Contributor Insights status of a table or global index, as reported in responses.
public struct InsightsDescription: Equatable, Sendable {
    public var table: String
    public var index: String?
    public var isEnabled = false
    /// ENABLING or DISABLING.
    public var isChanging = false
    public var mode: InsightsMode?
    public var changedAt: WallTime?
    public var rules: [String] = []

    public init(table: String, index: String?) {
        self.table = table
        self.index = index
    }
}

extension ServiceOperation {
    public static let describeContributorInsights = ServiceOperation(
        "DescribeContributorInsights",
        "names the rules that CloudWatch reports on",
        members: "TableName string, IndexName name"
    ) { tree in
        .table(.option(.describeInsights(table: tree.table, index: tree.string("IndexName"))))
    }
}

extension OperationResponse {
    public static func insights(_ insights: InsightsDescription) -> OperationResponse {
        .preencoded { writer in
            writer.write(summary: insights)
            if !insights.rules.isEmpty {
                writer.array("ContributorInsightsRuleList", insights.rules) { $0.string($1) }
            }
            if let time = insights.changedAt {
                writer.member("LastUpdateDateTime", number: TimestampFormat.seconds(time))
            }
        }
    }
}

extension JSONWriter {
    mutating func write(summary insights: InsightsDescription) {
        self.member("TableName", insights.table)
        if let index = insights.index { self.member("IndexName", index) }
        let status =
            (insights.isEnabled ? "ENABL" : "DISABL") + (insights.isChanging ? "ING" : "ED")
        self.member("ContributorInsightsStatus", status)
        if let mode = insights.mode {
            self.member("ContributorInsightsMode", APIEnums.insightsMode.name(of: mode))
        }
    }
}
