/// Operations on a table's auxiliary settings, such as tags, resource policy and TTL.
public enum TableOptionOperation: Equatable, Sendable {
    case tag(DynamoResourceARN, [Tag])
    case untag(DynamoResourceARN, keys: [String])
    case listTags(DynamoResourceARN, after: String?)
    /// Sets the policy if its current revision is the expected one; `NO_POLICY` means none.
    case putPolicy(DynamoResourceARN, text: String, expected: String?)
    case getPolicy(DynamoResourceARN)
    case deletePolicy(DynamoResourceARN, expected: String?)
    case updateTimeToLive(table: String, attribute: [UInt8], isEnabled: Bool)
    case describeTimeToLive(table: String)
    case changeKinesis(KinesisDestinationChange, table: String, stream: String)
    case describeKinesis(table: String)
    /// Enables Contributor Insights, or disables them if `mode` is nil.
    case updateInsights(table: String, index: String?, mode: InsightsMode?)
    case describeInsights(table: String, index: String?)
    case listInsights(ListInsightsRequest)
    /// Records all scaling policies of a table and its indexes, in every region.
    case setAutoScaling(table: String, [AutoScalingSummary])
    /// Describes the auto scaling of a global table.
    case describeAutoScaling(table: String)

    public var isRead: Bool {
        switch self {
        case .listTags, .getPolicy, .describeTimeToLive, .describeKinesis,
            .describeInsights, .listInsights, .describeAutoScaling:
            true
        case .tag, .untag, .putPolicy, .deletePolicy, .updateTimeToLive, .changeKinesis,
            .updateInsights, .setAutoScaling:
            false
        }
    }
}
