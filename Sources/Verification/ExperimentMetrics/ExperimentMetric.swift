/// A quantity that an experiment can measure, defined once for files, tables and reports.
public enum ExperimentMetric: String, CaseIterable, Sendable {
    case availability, unavailable, detection, late, lost, overwritten, lag, converged, conflicts
    case latency
    case partialVisibility = "fracture window"
    case deliveredTwice = "delivered twice"
    case spread, restore
    case replicasReady = "global again"
    case corruptItems = "spoilt", differ
    case hits
    case staleReads = "stale reads"
    case staleness
    case staleAfterFailover = "stale after failover"
    case tookEffect = "took effect"
    case anomalies
    case staleStrongReads = "old reads"
    case rejectedWrites = "refused writes"
    case failover
    case failoverDetection = "failover detection"
    case failoverDecision = "failover decision"
    case failoverRedirection = "failover redirection"
    case failoverRecovery = "failover recovery"
    /// The time that one of the experiment's alarms spent in ALARM.
    case alarm
    /// The recovery point and the recovery time that the run achieved.
    case rpo, rto
    /// Time with failing requests that is not downtime.
    case degraded
    case disassociation
    /// The longest period with failing requests, whether or not the program was served elsewhere.
    case errorWindow = "error window"
    /// The lost writes, and the versions that they had replaced on the losing side.
    case discarded
    /// The most data that was unreplicated at any moment.
    case exposure
    case missing, dropped
    case discardedRecords = "discarded records"
    case wrongAnswers = "wrong answers"
    /// The breaches of an outside service's `once`.
    case repeated
    case unhandledRecords = "unhandled records"
    case failedMessages = "failed messages"
    case deadLetters = "dead letters"
    case strandedMessages = "stranded messages"
    /// The services, hosts, routes and event sources that the application needed in vain.
    case unprovided
    case goodput, attempts, recovered

    /// The metrics of customers who arrive on a schedule, whatever the service does.
    public static let loadMetrics: [ExperimentMetric] = [.goodput, .attempts, .recovered]

    /// Whether the metric counts lost writes, and can be restricted to a key prefix.
    public var countsLosses: Bool { [.lost, .discarded, .overwritten].contains(self) }

    /// The name in printed reports and the manual.
    ///
    /// JSON keeps the released name, `rawValue`, and expectations accept both.
    public var displayName: String {
        switch self {
        case .corruptItems: "corrupt items"
        case .rejectedWrites: "rejected writes"
        case .partialVisibility: "partial visibility"
        case .staleStrongReads: "stale strong reads"
        case .replicasReady: "replicas ready"
        default: self.rawValue
        }
    }

    public enum Unit: Sendable {
        /// Nanoseconds.
        case time
        /// Nanoseconds of unscaled (AWS) time.
        case longTime
        case count
        /// Parts in a million.
        case share
        /// Thousandths.
        case ratio
    }

    /// The units that the metric can be reported in.
    public var units: [Unit] {
        switch self {
        case .availability, .hits, .goodput: [.share]
        case .attempts: [.ratio]
        case .unavailable, .detection, .lag, .converged, .latency, .partialVisibility, .alarm:
            [.time]
        case .spread, .restore, .replicasReady, .staleness, .staleAfterFailover: [.time]
        case .failover, .failoverDetection, .failoverDecision: [.time]
        case .failoverRedirection, .failoverRecovery, .rto, .degraded, .disassociation: [.time]
        case .errorWindow, .recovered: [.time]
        case .late, .rpo, .exposure: [.time, .count]
        case .lost, .overwritten, .conflicts, .deliveredTwice, .corruptItems, .differ: [.count]
        case .staleReads, .anomalies, .staleStrongReads, .rejectedWrites: [.count]
        case .discarded, .missing, .dropped, .discardedRecords, .wrongAnswers: [.count]
        case .repeated, .unhandledRecords, .unprovided: [.count]
        case .failedMessages, .deadLetters, .strandedMessages: [.count]
        case .tookEffect: [.longTime]
        }
    }

    /// Whether the metric is reported as a percentile.
    public var hasPercentile: Bool { self == .lag || self == .latency }

    /// Whether the metric can be restricted to one region.
    public var isRegional: Bool {
        switch self {
        case .availability, .unavailable, .detection, .latency, .hits, .staleReads, .staleness: true
        case .rto, .degraded, .errorWindow: true
        default: false
        }
    }

    /// Whether only table steps produce the metric.
    public var isTableMetric: Bool {
        [.spread, .restore, .replicasReady, .corruptItems, .differ, .tookEffect, .disassociation]
            .contains(
                self
            )
    }

    /// Whether only cache clients produce the metric.
    public var isCacheMetric: Bool {
        [.hits, .staleReads, .staleness, .staleAfterFailover].contains(self)
    }

    /// Whether the metric distinguishes MRSC from MREC tables.
    public var isConsistencyMetric: Bool {
        [.anomalies, .staleStrongReads, .rejectedWrites].contains(self)
    }
    /// The phases that add up to ``failover``, in time order.
    public static let failoverParts: [ExperimentMetric] = [
        .failoverDetection, .failoverDecision, .failoverRedirection, .failoverRecovery,
    ]

    /// Whether only a global endpoint produces the metric.
    public var isFailoverMetric: Bool { self == .failover || Self.failoverParts.contains(self) }

    /// Whether further requests can never decrease the metric.
    var onlyGrows: Bool {
        switch self {
        case .unavailable, .detection, .lost, .overwritten, .conflicts, .deliveredTwice: true
        case .restore, .replicasReady, .differ, .staleReads, .staleness, .staleAfterFailover: true
        case .tookEffect, .rto, .disassociation, .errorWindow: true
        case .anomalies, .staleStrongReads, .rejectedWrites, .discarded: true
        // The measurement restarts after each heal.
        case .converged, .recovered: false
        case .goodput, .attempts: false
        // Until the failover is over, a request in flight can be mistaken for its end.
        case .failover, .failoverDetection, .failoverDecision: false
        case .failoverRedirection, .failoverRecovery: false
        case .availability, .late, .lag, .latency, .partialVisibility, .alarm, .spread,
            .corruptItems, .hits:
            false
        case .rpo, .exposure: false
        case .missing, .discardedRecords, .wrongAnswers, .repeated, .unprovided: true
        // A surviving region can still process a record.
        case .unhandledRecords: false
        // These are counted only at the end.
        case .failedMessages, .deadLetters, .strandedMessages: false
        // A queue can still deliver a write that failed.
        case .dropped: false
        // A later failure can turn degraded time into downtime.
        case .degraded: false
        }
    }

    /// The one-sentence definition shown in reports.
    public var definition: String {
        switch self {
        case .availability:
            "share of the work that took effect within 1 s, during faults and for 2 s afterwards, "
                + "for the worst kind of request"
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
        case .discarded:
            "acknowledged versions that the final item does not descend from: the lost writes, "
                + "and the versions that they had replaced on the losing side"
        case .overwritten: "lost writes that were overwritten by another region's version"
        case .lag:
            "replication lag: time from a write's acknowledgement until another region can read it"
        case .converged:
            "time from the last heal until every region had all writes acknowledged before it"
        case .conflicts:
            "pairs of concurrent versions of an item; one conflict can lose several writes"
        case .latency:
            "time from the start of a request until its response, corrected for coordinated "
                + "omission"
        case .partialVisibility:
            "longest time that a transaction was only partly visible in another region"
        case .deliveredTwice:
            "changes that trigger functions processed in several regions, or again in one region"
        case .spread: "longest time that a corrupt write took to reach every region"
        case .restore: "time from the restore request until the new table is active"
        case .replicasReady:
            "time from the restore request until the new table's replicas are active"
        case .corruptItems: "items that are still corrupt at the end, in the table that clients use"
        case .differ: "items that differed between two tables, in the worst comparison"
        case .disassociation: "time from a Disassociate request until the table stands alone"
        case .hits: "cache hit rate: share of reads served from the cache"
        case .staleReads:
            "journeys' reads that lacked confirmed data at first; without a journey, cache hits "
                + "older than an acknowledged write that had reached the region's table"
        case .staleness: "longest time by which a cache hit was out of date"
        case .staleAfterFailover:
            "time from a failover until the last cache hit that was already stale at the failover"
        case .tookEffect:
            "time until the watched long timeout took effect, in unscaled (AWS) time"
        case .anomalies:
            "items whose writes and strongly consistent reads are not linearizable across regions"
        case .staleStrongReads:
            "strongly consistent reads that missed a write acknowledged before they began"
        case .rejectedWrites:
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
        case .exposure:
            "the most acknowledged writes that were unreplicated at any moment, as the age of the "
                + "oldest or as a count"
        case .rto:
            "recovery time: the longest period in which one kind of request took effect at no more "
                + "than half its rate before the fault, over all regions"
        case .errorWindow:
            "longest period in which a region failed most reads or most writes, and more than "
                + "1 % of all requests failed; a program that stops sending ends it"
        case .missing: "confirmed journeys that a region does not have after convergence"
        case .dropped: "calls or messages that succeeded while a write failed permanently"
        case .discardedRecords: "stream records that triggers discarded without processing them"
        case .wrongAnswers:
            "journeys in which the service reported success, but not as a step expects"
        case .repeated:
            "calls to outside services that took effect for a key that had already had its one call"
        case .unhandledRecords:
            "surviving changes that no trigger function processed, because their region was lost"
        case .failedMessages:
            "messages that failed every attempt of their function, and are in no dead-letter queue"
        case .deadLetters: "messages in the functions' dead-letter queues at the end"
        case .strandedMessages: "messages that functions had not finished in a lost region"
        case .unprovided:
            "services, hosts, routes and event sources that the application needed, and that "
                + "nothing provides"
        case .goodput:
            "share of the journeys, probe calls or generated requests that were served, even by a "
                + "retry, during faults and surges and until the recovery"
        case .attempts: "calls for each first attempt, in the worst five seconds"
        case .recovered: "time from the last heal or surge until goodput was normal again"
        case .alarm: "time that one of the experiment's alarms spent in ALARM during faults"
        }
    }
}
