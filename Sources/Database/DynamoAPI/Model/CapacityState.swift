public import Primitives

/// The capacity limits in effect for a table or global index in one region.
public struct EffectiveCapacity: Equatable, Sendable {
    public var mode: BillingMode
    /// The provisioned throughput, which is zero in on-demand mode.
    public var provisioned: ProvisionedThroughput
    /// The on-demand limits, which are unset in provisioned mode.
    public var maxima: OnDemandThroughput
    /// The instantly available throughput; in on-demand mode, at least any requested or past
    /// capacity.
    public var warm: WarmThroughput

    public init(
        mode: BillingMode,
        provisioned: ProvisionedThroughput,
        maxima: OnDemandThroughput,
        warm: WarmThroughput
    ) {
        self.mode = mode
        self.provisioned = provisioned
        self.maxima = maxima
        self.warm = warm
    }
}

/// One replica's override of a global table's read capacity.
public struct ReadCapacityOverride: Equatable, Sendable {
    public var region: RegionID
    public var units: UInt64?
    /// The on-demand read limit; -1 means none, although the table has one.
    public var unitsMax: Int?
    /// The replica's own history of increases and decreases.
    public var dates = ThroughputChangeHistory()

    public init(region: RegionID) { self.region = region }
}

/// `ContributorInsightsMode`.
public enum InsightsMode: UInt8, Equatable, Sendable, CaseIterable {
    case accessedAndThrottledKeys, throttledKeys
}

/// The Contributor Insights settings of a table or global index on which they were ever enabled.
public struct ContributorInsightsState: Equatable, Sendable {
    public var mode: InsightsMode
    /// The time of enabling, which is the suffix of the rule names, or nil while disabled.
    public var enabledAt: WallTime?
    public var changedAt: WallTime

    public init(mode: InsightsMode, enabledAt: WallTime?, changedAt: WallTime) {
        self.mode = mode
        self.enabledAt = enabledAt
        self.changedAt = changedAt
    }
}

/// An Application Auto Scaling policy and its bounds, as reported to DynamoDB.
public struct ScalingSettings: Equatable, Sendable {
    public var region: String
    public var isWrite: Bool
    public var policy: String
    public var unitsMin: UInt64 = 0
    public var unitsMax: UInt64 = 0
    /// The target utilization, in hundredths of a percent.
    public var targetHundredths: UInt64 = 0
    /// The cooldown in seconds.
    public var scaleInCooldown: UInt64?
    public var scaleOutCooldown: UInt64?
    public var isScaleInDisabled = false

    public init(region: String, isWrite: Bool, policy: String) {
        self.region = region
        self.isWrite = isWrite
        self.policy = policy
    }
}

/// The capacity state of a table or global index, apart from its requested units.
public struct CapacityState: Equatable, Sendable {
    /// The history of throughput changes; a table's is persisted with its options.
    public var dates = ThroughputChangeHistory()
    /// The times of a table's recent switches to on-demand mode.
    public var switches: [WallTime] = []
    /// The read overrides, in region order.
    public var overrides: [ReadCapacityOverride] = []
    /// The capacity in effect until an update completes; this and later fields are region-local.
    public var former: EffectiveCapacity?
    public var insights: ContributorInsightsState?
    public var scaling: [ScalingSettings] = []

    public init() {}
}
