/// Operations on what a table has beside its items: tags, its policy, its time to live.
public enum TableOptionOperation: Equatable, Sendable {
    case tag(ResourceName, [Tag])
    case untag(ResourceName, keys: [String])
    case listTags(ResourceName, after: String?)
    /// Only while the policy has the expected revision; `NO_POLICY` stands for none.
    case putPolicy(ResourceName, text: String, expected: String?)
    case getPolicy(ResourceName)
    case deletePolicy(ResourceName, expected: String?)
    case updateTimeToLive(table: String, attribute: [UInt8], isEnabled: Bool)
    case describeTimeToLive(table: String)
    case changeKinesis(KinesisChange, table: String, stream: String)
    case describeKinesis(table: String)
    /// Without a mode they are switched off.
    case updateInsights(table: String, index: String?, mode: InsightsMode?)
    case describeInsights(table: String, index: String?)
    case listInsights(ListInsightsRequest)
    /// All that scales a table and its indexes, in every region.
    case noteAutoScaling(table: String, [AutoScalingNote])
    /// Of global tables only.
    case describeAutoScaling(table: String)

    public var isRead: Bool {
        switch self {
        case .listTags, .getPolicy, .describeTimeToLive, .describeKinesis,
            .describeInsights, .listInsights, .describeAutoScaling:
            true
        case .tag, .untag, .putPolicy, .deletePolicy, .updateTimeToLive, .changeKinesis,
            .updateInsights, .noteAutoScaling:
            false
        }
    }
}
