/// Reads and writes have a capacity each.
public enum CapacityUse: UInt8, CaseIterable, Sendable {
    case read, write
}

/// Which limit a request has met.
public enum ThrottleCause: UInt8, CaseIterable, Sendable {
    /// What a table or an index has provisioned.
    case provisioned
    /// What one partition takes, or a table on demand before it has grown.
    case keyRange
    /// The maximum that a table or an index on demand was given.
    case maxOnDemand
    /// The account's quota for one table on demand.
    case accountLimit

    /// The end of the service's word for it.
    public var name: String {
        switch self {
        case .provisioned: "ProvisionedThroughputExceeded"
        case .keyRange: "KeyRangeThroughputExceeded"
        case .maxOnDemand: "MaxOnDemandThroughputExceeded"
        case .accountLimit: "AccountLimitExceeded"
        }
    }
}

/// How many units may be taken a second, how many may be saved, and what is said beyond that.
public struct Allowance: Equatable, Sendable {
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

    public static func provisioned(_ units: UInt64) -> Allowance {
        Allowance(units, burstSeconds: 300, .provisioned)
    }

    /// Twice the previous peak or what is warm, unless a maximum or the quota comes first.
    public static func onDemand(warm: UInt64, peak: UInt64, maximum: UInt64?) -> Allowance {
        let ceiling = max(warm, 2 * min(peak, Self.tableQuota))
        if let maximum, maximum <= min(ceiling, Self.tableQuota) {
            return Allowance(maximum, .maxOnDemand)
        }
        return Allowance(ceiling, ceiling < Self.tableQuota ? .keyRange : .accountLimit)
    }

    /// What one partition of the service takes.
    public static func keyRange(_ use: CapacityUse) -> Allowance {
        Allowance(use == .read ? 3_000 : 1_000, .keyRange)
    }
}
