/// What an experiment can measure; each has one definition, for files, tables and reports alike.
public enum Figure: String, CaseIterable, Sendable {
    case availability, unavailable, detection, late, lost, overwritten, lag, converged, conflicts
    case latency
    case fracture = "fracture window"
    case deliveredTwice = "delivered twice"
    case spread, restore
    case globalAgain = "global again"
    case spoilt, differ
    case hits
    case staleReads = "stale reads"
    case staleness
    case staleAfterFailover = "stale after failover"
    case tookEffect = "took effect"
    case anomalies
    case oldReads = "old reads"
    case refusedWrites = "refused writes"
    case failover
    case failoverDetection = "failover detection"
    case failoverDecision = "failover decision"
    case failoverRedirection = "failover redirection"
    case failoverRecovery = "failover recovery"
    /// Of an alarm that an experiment's file defines.
    case alarm
    /// The recovery point and the recovery time that the run achieved.
    case rpo, rto
    /// Time with failing requests that is not downtime.
    case degraded
    case disassociation
    /// The longest period with failing requests, whether or not the program was served elsewhere.
    case errorWindow = "error window"

    /// The name in printed reports and the manual.
    ///
    /// JSON keeps the released name, `rawValue`, and expectations accept both.
    public var displayName: String {
        switch self {
        case .spoilt: "corrupt items"
        case .refusedWrites: "rejected writes"
        case .fracture: "partial visibility"
        case .oldReads: "stale strong reads"
        case .globalAgain: "replicas ready"
        default: self.rawValue
        }
    }

    public enum Unit: Sendable {
        /// Nanoseconds.
        case time
        /// Nanoseconds as on the service, where time is scaled.
        case longTime
        case count
        /// Parts in a million.
        case share
    }

    /// What its values may be; ``late`` is told both ways.
    public var units: [Unit] {
        switch self {
        case .availability, .hits: [.share]
        case .unavailable, .detection, .lag, .converged, .latency, .fracture, .alarm: [.time]
        case .spread, .restore, .globalAgain, .staleness, .staleAfterFailover: [.time]
        case .failover, .failoverDetection, .failoverDecision: [.time]
        case .failoverRedirection, .failoverRecovery, .rto, .degraded, .disassociation: [.time]
        case .errorWindow: [.time]
        case .late, .rpo: [.time, .count]
        case .lost, .overwritten, .conflicts, .deliveredTwice, .spoilt, .differ: [.count]
        case .staleReads, .anomalies, .oldReads, .refusedWrites: [.count]
        case .tookEffect: [.longTime]
        }
    }

    /// Those of which a percentile is told.
    public var hasPercentile: Bool { self == .lag || self == .latency }

    /// Those that can be asked of one region.
    public var isOfRegions: Bool {
        switch self {
        case .availability, .unavailable, .detection, .latency, .hits, .staleReads, .staleness: true
        case .rto, .degraded, .errorWindow: true
        default: false
        }
    }

    /// Those that only steps on tables bring about.
    public var isOfTables: Bool {
        [.spread, .restore, .globalAgain, .spoilt, .differ, .tookEffect, .disassociation].contains(
            self
        )
    }

    /// Those that only clients of a cache bring about.
    public var isOfCaches: Bool {
        [.hits, .staleReads, .staleness, .staleAfterFailover].contains(self)
    }

    /// Those that tell the two kinds of global table apart.
    public var isOfConsistency: Bool { [.anomalies, .oldReads, .refusedWrites].contains(self) }
    /// What ``failover`` is the sum of, in the order of time.
    public static let failoverParts: [Figure] = [
        .failoverDetection, .failoverDecision, .failoverRedirection, .failoverRecovery,
    ]

    /// Those that only a global endpoint brings about.
    public var isOfFailover: Bool { self == .failover || Self.failoverParts.contains(self) }

    /// Those that more requests cannot make better.
    var onlyGrows: Bool {
        switch self {
        case .unavailable, .detection, .lost, .overwritten, .conflicts, .deliveredTwice: true
        case .restore, .globalAgain, .differ, .staleReads, .staleness, .staleAfterFailover: true
        case .tookEffect, .rto, .disassociation, .errorWindow: true
        case .anomalies, .oldReads, .refusedWrites: true
        // It counts anew after each healing.
        case .converged: false
        // Until it is over, a request that is merely under way looks like an end.
        case .failover, .failoverDetection, .failoverDecision: false
        case .failoverRedirection, .failoverRecovery: false
        case .availability, .late, .lag, .latency, .fracture, .alarm, .spread, .spoilt, .hits: false
        case .rpo: false
        // A later failure can turn degraded time into downtime.
        case .degraded: false
        }
    }

    /// In a sentence, for people who see it in a report.
    public var definition: String {
        switch self {
        case .availability:
            "share of requests served within 1 s, during faults and for 2 s afterwards, "
                + "corrected for coordinated omission"
        case .unavailable:
            "total downtime of the worst region: time in which most reads or most writes "
                + "failed, counted from the start of each failed request"
        case .degraded:
            "total degraded time of the worst region: time in which more than 1 % of requests "
                + "failed, excluding downtime"
        case .detection:
            "time from the fault until the clients' success rate over one second fell below 99 %"
        case .late:
            "acknowledged writes that another region had not yet applied when their region failed"
        case .lost:
            "acknowledged writes whose effect is gone at the end, including those that "
                + "a losing version built on and those left in a table that clients no longer "
                + "use"
        case .overwritten: "lost writes that were overwritten by another region's version"
        case .lag:
            "replication lag: time from a write's acknowledgement until another region applies it"
        case .converged:
            "time from the last heal until every region had all writes acknowledged before it"
        case .conflicts:
            "pairs of concurrent versions of an item; one conflict can lose several writes"
        case .latency:
            "time from the start of a request until its response, corrected for coordinated "
                + "omission"
        case .fracture: "longest time that a transaction was only partly visible in another region"
        case .deliveredTwice:
            "changes delivered to trigger functions more than once, in one region or several"
        case .spread: "longest time that a corrupt write took to reach every region"
        case .restore: "time from the restore request until the new table is active"
        case .globalAgain: "time from the restore request until the new table's replicas are active"
        case .spoilt: "items that are still corrupt at the end, in the table that clients use"
        case .differ: "items that differed between two tables, in the worst comparison"
        case .disassociation: "time from a Disassociate request until the table stands alone"
        case .hits: "cache hit rate: share of reads served from the cache"
        case .staleReads:
            "cache hits older than an acknowledged write that had reached the region's table"
        case .staleness: "longest time by which a cache hit was out of date"
        case .staleAfterFailover:
            "time from a failover until the last cache hit that was already stale at the failover"
        case .tookEffect:
            "time until the watched long timeout took effect, in unscaled (AWS) time"
        case .anomalies:
            "items whose writes and strongly consistent reads are not linearizable across regions"
        case .oldReads:
            "strongly consistent reads that missed a write acknowledged before they began"
        case .refusedWrites:
            "writes rejected with ReplicatedWriteConflictException; they had no effect"
        case .failover:
            "time from the fault until another region served the global endpoint's clients"
        case .failoverDetection:
            "time from the fault until health checks marked the region unhealthy or, if "
                + "a manual switch came first, until clients detected the fault"
        case .failoverDecision: "time from detection until DNS pointed to another region"
        case .failoverRedirection:
            "time from the DNS change until the first request reached the new region"
        case .failoverRecovery:
            "time from the first redirected request until requests stopped failing"
        case .rpo:
            "recovery point: the acknowledged writes not yet replicated when their region failed, "
                + "as the age of the oldest or as a count"
        case .rto:
            "recovery time: the longest period in which reads or writes succeeded at no more than "
                + "half their rate before the fault, over all regions"
        case .errorWindow:
            "longest period in which a region failed most reads or most writes, and more than "
                + "1 % of all requests failed; a program that stops sending ends it"
        case .alarm: "time that one of the experiment's alarms spent in ALARM during faults"
        }
    }
}

/// A figure, and what of: a region, a route, a kind of request, a percentile.
public struct Subject: Equatable, Sendable {
    public var figure: Figure
    public var unit: Figure.Unit
    /// Nil for the worst one, or for all together.
    public var region: String?
    /// For ``Figure/lag``: where writes go.
    public var destination: String?
    public var kind: RequestKind?
    /// In thousandths: 990 for p99, 1000 for the greatest.
    public var percentile: Int
    /// Whether downtime or degraded time takes the requests to all regions together.
    public var isOverall: Bool
    /// For ``Figure/alarm``: its name.
    public var alarm: String?

    public init(
        _ figure: Figure,
        unit: Figure.Unit? = nil,
        region: String? = nil,
        destination: String? = nil,
        kind: RequestKind? = nil,
        percentile: Int = 990,
        isOverall: Bool = false
    ) {
        self.figure = figure
        self.unit = unit ?? figure.units[0]
        self.region = region
        self.destination = destination
        self.kind = kind
        self.percentile = percentile
        self.isOverall = isOverall
    }
}

/// What was measured, as far as it is known.
public enum Reading: Equatable, Sendable {
    case known(UInt64)
    /// Not over when the record ended, and why.
    case atLeast(UInt64, String)
    /// The value is within these bounds, and why it is not known more precisely.
    case between(UInt64, UInt64, String)
    /// A recovery that never came, after waiting this long. It exceeds every limit.
    case never(UInt64, String)
    case unknown(String)

    /// The number to report; the upper of two bounds.
    public var value: UInt64? {
        switch self {
        case .known(let value), .atLeast(let value, _), .between(_, let value, _),
            .never(let value, _):
            value
        case .unknown: nil
        }
    }

    var lowerBound: UInt64? { if case .between(let low, _, _) = self { low } else { self.value } }

    /// Why the value is not exact; nil if it is.
    public var caveat: String? {
        switch self {
        case .known: nil
        case .atLeast(_, let why), .between(_, _, let why), .never(_, let why), .unknown(let why):
            why
        }
    }

    /// Returns another value that is as certain as this one.
    func replacingValue(_ value: UInt64) -> Reading {
        guard self.value != nil else { return self }
        return self.caveat.map { .atLeast(value, $0) } ?? .known(value)
    }
}
