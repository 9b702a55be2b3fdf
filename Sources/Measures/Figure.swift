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
        case .failoverRedirection, .failoverRecovery: [.time]
        case .late: [.time, .count]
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
        default: false
        }
    }

    /// Those that only steps on tables bring about.
    public var isOfTables: Bool {
        [.spread, .restore, .globalAgain, .spoilt, .differ, .tookEffect].contains(self)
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
        case .tookEffect: true
        case .anomalies, .oldReads, .refusedWrites: true
        // It counts anew after each healing.
        case .converged: false
        // Until it is over, a request that is merely under way looks like an end.
        case .failover, .failoverDetection, .failoverDecision: false
        case .failoverRedirection, .failoverRecovery: false
        case .availability, .late, .lag, .latency, .fracture, .alarm, .spread, .spoilt, .hits: false
        }
    }

    /// In a sentence, for people who see it in a report.
    public var definition: String {
        switch self {
        case .availability:
            "requests that were served within 1 s, of all made while something was broken, and 2 s "
                + "after"
        case .unavailable:
            "how long the clients of the worst region were not served: fewer than 99 % of requests "
                + "good, counted from the start of each request that got no answer"
        case .detection:
            "from the fault until an alarm: fewer than 99 % of what clients learned in a second "
                + "was good"
        case .late:
            "what a region had acknowledged and another one did not have when the fault took it: "
                + "at stake if nothing more came"
        case .lost:
            "acknowledged writes whose effect is gone at the end, those beneath a losing version "
                + "included, and those in a table that clients have left"
        case .overwritten: "the lost writes that another region's version took the place of"
        case .lag: "from the acknowledgement of a write until another region has it"
        case .converged:
            "from the last healing until every region had all that was acknowledged before it"
        case .conflicts: "pairs of writes to one item of which neither had seen the other"
        case .latency: "from the start of a request until its answer"
        case .fracture: "how long another region had a part of a transaction and not the rest"
        case .deliveredTwice:
            "changes that functions of triggers took more than once, in one region or in several"
        case .spread: "the longest that a bad write took until every region had it"
        case .restore: "from asking for a restore until the new table serves"
        case .globalAgain: "from asking for a restore until the new table's replicas serve, too"
        case .spoilt: "items that hold a bad write at the end, in the table that clients use"
        case .differ: "items in which two tables differed, in the worst comparison"
        case .hits: "reads that a cache answered by itself, of all that it answered"
        case .staleReads:
            "hits that were older than an acknowledged write which their region's table had"
        case .staleness: "for how long the table had had something newer, of the stalest hit"
        case .staleAfterFailover:
            "from a failover until the last hit there that was older than what the table had at "
                + "the failover"
        case .tookEffect:
            "from the cause of the long rule that was watched until its effect, as on the service"
        case .anomalies:
            "items whose writes and strongly consistent reads, over all regions, fit no one order: "
                + "they are not linearizable"
        case .oldReads:
            "strongly consistent reads that missed a write which was acknowledged before they began"
        case .refusedWrites:
            "writes that got ReplicatedWriteConflictException: nothing was written, and the client "
                + "knows it"
        case .failover: "from the fault until the global endpoint's clients were served elsewhere"
        case .failoverDetection:
            "from the fault until health checks called the region unhealthy; for a switch that "
                + "came before that, until the clients' alarm"
        case .failoverDecision: "from then until the name server named another region"
        case .failoverRedirection: "from then until the first request went there"
        case .failoverRecovery: "from then until no request failed or waited in vain any more"
        case .alarm:
            "how long one of the experiment's alarms was in ALARM while something was broken"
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
    /// For ``Figure/unavailable``: requests to all regions are those of one program, which is
    /// served wherever that is.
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
    case unknown(String)

    public var value: UInt64? {
        switch self {
        case .known(let value), .atLeast(let value, _): value
        case .unknown: nil
        }
    }
}
