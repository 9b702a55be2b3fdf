/// The kind of capacity that a request consumes.
public enum CapacityKind: UInt8, CaseIterable, Sendable {
    case read, write
}

/// The limit that throttled a request.
public enum ThrottleCause: UInt8, CaseIterable, Sendable {
    /// The provisioned capacity of a table or index.
    case provisioned
    /// The limit of one partition, or of an on-demand table that has not scaled yet.
    case keyRange
    /// The maximum that a table or an index on demand was given.
    case maxOnDemand
    /// The account's quota for one table on demand.
    case accountLimit

    /// The suffix of DynamoDB's throttling reason.
    public var name: String {
        switch self {
        case .provisioned: "ProvisionedThroughputExceeded"
        case .keyRange: "KeyRangeThroughputExceeded"
        case .maxOnDemand: "MaxOnDemandThroughputExceeded"
        case .accountLimit: "AccountLimitExceeded"
        }
    }
}

/// A capacity rate, its burst allowance and the cause reported when it is exceeded.
public struct CapacityLimit: Equatable, Sendable {
    public let unitsPerSecond: UInt64
    /// Units that are not used are saved for so long.
    public let burstSeconds: UInt64
    public let cause: ThrottleCause

    /// The account's quota for the reads of one table or index, and that for its writes.
    public static let tableQuota: UInt64 = 40_000

    private init(_ units: UInt64, burstSeconds: UInt64 = 1, _ cause: ThrottleCause) {
        self.unitsPerSecond = min(max(units, 1), Self.tableQuota)
        self.burstSeconds = burstSeconds
        self.cause = cause
    }

    public static func provisioned(_ units: UInt64) -> CapacityLimit {
        CapacityLimit(units, burstSeconds: 300, .provisioned)
    }

    /// Returns the greater of warm throughput and twice the previous peak, capped by the maximum
    /// and quota.
    public static func onDemand(warm: UInt64, peak: UInt64, maximum: UInt64?) -> CapacityLimit {
        let ceiling = max(warm, 2 * min(peak, Self.tableQuota))
        if let maximum, maximum <= min(ceiling, Self.tableQuota) {
            return CapacityLimit(maximum, .maxOnDemand)
        }
        return CapacityLimit(ceiling, ceiling < Self.tableQuota ? .keyRange : .accountLimit)
    }

    /// Returns the limit of one DynamoDB partition.
    public static func perPartition(_ use: CapacityKind) -> CapacityLimit {
        CapacityLimit(use == .read ? 3_000 : 1_000, .keyRange)
    }
}
