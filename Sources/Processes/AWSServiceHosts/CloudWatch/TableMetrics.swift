import CloudWatchService
import CommandKit
import Primitives
import Telemetry
import Throttling

/// Turns each round of usage into the metrics of `AWS/DynamoDB`, in the CloudWatch of its region.
@MainLoop
final class TableMetrics {
    private typealias Dimensions = [String: String]

    /// The account's quota of provisioned reads in a region, and that of writes.
    private static let accountQuota = 80_000.0
    private static let minute: UInt64 = 60_000_000_000

    private let usage: UsageCollector
    private let monitoring: CloudWatchHost
    private let scale: () -> CapacityScale?
    /// The time of the round that is being published.
    private var time = WallTime(nanoseconds: 0)

    /// The minute that `consumers`, `incomplete` and `publishedSettings` describe.
    private var currentMinute: UInt64
    private var consumers: [CapacityUse: Set<UsageSubject>] = [:]
    /// Regions whose usage may be undercounted.
    private var incomplete: Set<String> = []
    /// The capacity settings that were last published, by region.
    private var publishedSettings: [String: [UsageSubject: CapacityResource]] = [:]

    init(_ usage: UsageCollector, _ monitoring: CloudWatchHost, scale: @escaping () -> CapacityScale?) {
        self.usage = usage
        self.monitoring = monitoring
        self.scale = scale
        self.currentMinute = TimeText.now / Self.minute
    }

    func publish(_ round: UsageRound) {
        if round.at / Self.minute > self.currentMinute { self.endMinute(reporting: round.respondingRegions, now: round.at) }
        self.time = WallTime(nanoseconds: round.at)
        self.incomplete.formUnion(round.incomplete)
        for (subject, counts) in round.counts {
            self.publishCapacity(counts, of: subject)
            self.publishRequests(counts, of: subject)
        }
        for (region, count) in round.userErrors {
            self.record("UserErrors", StatisticSet(events: count), [:], in: region)
        }
        for (index, millionths) in round.backfills where !round.incomplete.contains(index.region) {
            let percent = StatisticSet((Double(millionths) / 10_000).rounded())
            self.record("OnlineIndexPercentageProgress", percent, of: index)
            // DynamoDB's backfills do not consume the index's capacity.
            self.record("OnlineIndexConsumedWriteCapacity", StatisticSet(0), of: index)
            self.record("OnlineIndexThrottleEvents", StatisticSet(0), of: index)
        }
        for region in round.respondingRegions where self.publishedSettings[region] == nil || round.changed.contains(region) {
            self.publishSettings(in: region, at: max(round.at, self.currentMinute * Self.minute))
        }
        let next = round.at + UsageCollector.lead
        if next / Self.minute > self.currentMinute { self.endMinute(reporting: round.respondingRegions, now: next) }
    }

    /// Records a zero for each resource known to be idle in this minute, so that it can scale in.
    ///
    /// Skips on-demand resources that were never used, so that hundreds of idle tables cost
    /// nothing.
    private func endMinute(reporting heard: Set<String>, now: UInt64) {
        self.time = WallTime(nanoseconds: (self.currentMinute + 1) * Self.minute - 1)
        for region in heard.subtracting(self.incomplete) {
            for (subject, resource) in self.publishedSettings[region] ?? [:]
            where !resource.isOnDemand || self.usage.totals.counts[subject] != nil {
                for use in CapacityUse.allCases where self.consumers[use]?.contains(subject) != true
                {
                    self.record("Consumed\(use.metricNamePart)CapacityUnits", StatisticSet(0), of: subject)
                }
            }
        }
        self.currentMinute = now / Self.minute
        (self.consumers, self.incomplete, self.publishedSettings) = ([:], [], [:])
    }

    private func publishCapacity(_ counts: UsageCounts, of subject: UsageSubject) {
        let perHalfUnit = (self.scale() ?? .real).unitsPerHalfUnit
        let units = { StatisticSet($0, times: perHalfUnit) }
        var writes = counts.writes
        writes.merge(counts.replicated)
        for (use, tally) in [(CapacityUse.read, counts.reads), (.write, writes)]
        where tally.count > 0 {
            // A minute is closed slightly early, so a round may still belong to the previous one.
            if self.time.nanoseconds / Self.minute == self.currentMinute {
                self.consumers[use, default: []].insert(subject)
            }
            self.record("Consumed\(use.metricNamePart)CapacityUnits", units(tally), of: subject)
        }
        if subject.index == nil,
            counts.replicated.count > 0 || self.usage.resource(subject)?.isGlobal == true
        {
            for (source, tally) in [
                ("Customer", counts.writes), ("GlobalTable", counts.replicated),
            ] {
                self.record(
                    "ConsumedWriteCapacityUnits",
                    units(tally),
                    of: subject,
                    ["Source": source]
                )
            }
        }
        for (reason, count) in counts.throttles {
            let limit = reason.cause.name.dropLast("Exceeded".count)
            self.record("\(reason.use.metricNamePart)ThrottleEvents", StatisticSet(events: count), of: subject)
            self.record(
                "\(reason.use.metricNamePart)\(limit)ThrottleEvents",
                StatisticSet(events: count),
                of: subject
            )
        }
        self.record("TimeToLiveDeletedItemCount", StatisticSet(events: counts.expired), of: subject)
        // Published in the source region, and only for writes that arrived. A stalled link has no
        // datapoints.
        for (source, lags) in counts.lags {
            let dimensions = ["TableName": subject.table, "ReceivingRegion": subject.region]
            self.record("ReplicationLatency", StatisticSet(lags), dimensions, in: source, "Milliseconds")
        }
    }

    private func publishRequests(_ counts: UsageCounts, of table: UsageSubject) {
        var stream = ["Operation": "GetRecords"]
        stream["StreamLabel"] = self.usage.resource(table)?.streamLabel
        self.record("ReturnedRecordsCount", StatisticSet(counts.records), of: table, stream)
        self.record("ReturnedBytes", StatisticSet(counts.recordBytes), of: table, stream, "Bytes")
        for (kind, requests) in counts.requests {
            let failed = StatisticSet(events: requests.failedConditions)
            self.record("ConditionalCheckFailedRequests", failed, of: table)
            self.record("TransactionConflict", StatisticSet(events: requests.conflicts), of: table)
            var sets = [["Operation": kind.operation]]
            if let verb = kind.verb { sets.append(["Operation": kind.operation, "Verb": verb]) }
            if kind.operation == "GetRecords", stream.count > 1 { sets.append(stream) }
            for set in sets {
                let latencies = StatisticSet(requests.latencies)
                self.record("SuccessfulRequestLatency", latencies, of: table, set, "Milliseconds")
                self.record("ReturnedItemCount", StatisticSet(requests.items), of: table, set)
                self.record("ThrottledRequests", StatisticSet(events: requests.throttled), of: table, set)
                self.record("SystemErrors", StatisticSet(events: requests.systemErrors), of: table, set)
            }
        }
    }

    /// Publishes a region's capacity settings, once a minute and whenever they change.
    ///
    /// `time` lies within the current minute, even for a round of the previous minute, which
    /// already has its datapoints.
    private func publishSettings(in region: String, at time: UInt64) {
        self.time = WallTime(nanoseconds: time)
        guard let resources = self.usage.resources(in: region) else { return }
        let published = self.publishedSettings[region] ?? [:]
        self.publishedSettings[region] = Dictionary(resources.map { ($0.subject, $0) }) { first, _ in first }
        for use in CapacityUse.allCases {
            let changed = resources.filter { published[$0.subject]?[use] != $0[use] }
            for resource in changed {
                if !resource.isOnDemand {
                    let units = StatisticSet(Double(resource[use].provisioned))
                    self.record("Provisioned\(use.metricNamePart)CapacityUnits", units, of: resource.subject)
                } else if let maximum = resource[use].maximum {
                    let units = StatisticSet(Double(maximum))
                    self.record("OnDemandMax\(use.metricNamePart)RequestUnits", units, of: resource.subject)
                }
            }
            guard !changed.isEmpty else { continue }
            let provisioned = resources.map { Double($0[use].provisioned) }
            let tableQuota = Double(CapacityLimit.tableQuota)
            let metrics = [
                ("AccountMax\(use.metricNamePart)s", Self.accountQuota, "Count"),
                ("AccountMaxTableLevel\(use.metricNamePart)s", tableQuota, "Count"),
                (
                    "AccountProvisioned\(use.metricNamePart)CapacityUtilization",
                    100 * provisioned.reduce(0, +) / Self.accountQuota, "Percent"
                ),
                (
                    "MaxProvisionedTable\(use.metricNamePart)CapacityUtilization",
                    100 * (provisioned.max() ?? 0) / tableQuota, "Percent"
                ),
            ]
            for (name, value, unit) in metrics {
                self.record(name, StatisticSet(value), [:], in: region, unit)
            }
        }
    }

    private func record(
        _ name: String,
        _ tally: StatisticSet,
        of subject: UsageSubject,
        _ more: Dimensions = [:],
        _ unit: String = "Count"
    ) {
        guard tally.count > 0 else { return }
        var dimensions = more
        dimensions["TableName"] = subject.table
        dimensions["GlobalSecondaryIndexName"] = subject.index
        self.record(name, tally, dimensions, in: subject.region, unit)
    }

    private func record(
        _ name: String,
        _ tally: StatisticSet,
        _ dimensions: Dimensions,
        in region: String,
        _ unit: String = "Count"
    ) {
        let metric = Metric("AWS/DynamoDB", name, dimensions)
        self.monitoring[region].record(tally, of: metric, unit: unit, at: self.time)
    }
}

extension CloudWatchHost {
    /// Publishes the nodes' usage counters as metrics and Contributor Insights.
    func publishUsage(_ usage: UsageCollector, scale: @escaping () -> CapacityScale?) {
        let metrics = TableMetrics(usage, self, scale: scale)
        usage.observe { metrics.publish($0) }
        self.collectUsage = { await usage.collect(withKeys: false) }
        self.insights = InsightRules(usage: usage, scale: scale)
    }
}

extension CapacityUse {
    fileprivate var metricNamePart: String { self == .read ? "Read" : "Write" }
}

extension StatisticSet {
    /// Creates `count` samples with the value 1.
    fileprivate init(events count: UInt64) {
        self = count == 0 ? StatisticSet() : StatisticSet(1, count: Double(count))
    }

    fileprivate init(_ tally: UsageTally, times factor: Double = 1) {
        self.init()
        guard tally.count > 0 else { return }
        self = StatisticSet(
            count: Double(tally.count),
            sum: Double(tally.sum) * factor,
            minimum: Double(tally.min) * factor,
            maximum: Double(tally.max) * factor
        )
    }

    /// Converts durations to milliseconds.
    fileprivate init(_ durations: Durations) {
        self.init()
        let tally = durations.tally
        guard tally.count > 0 else { return }
        self = StatisticSet(
            count: Double(tally.count),
            sum: Double(tally.sum) / 1e6,
            minimum: Double(tally.min) / 1e6,
            maximum: Double(tally.max) / 1e6,
            spread: durations.histogram.filled.map { (Double($0.value) / 1e6, Double($0.count)) }
        )
    }
}
