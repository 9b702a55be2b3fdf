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

    private let usage: UsageDesk
    private let monitoring: MonitoringHost
    private let scale: () -> CapacityScale?
    /// Of the round that is being published.
    private var time = WallTime(nanoseconds: 0)

    /// The minute that the next three are of.
    private var running: UInt64
    private var consumers: [CapacityUse: Set<UsageSubject>] = [:]
    /// Regions of which something may not have been counted.
    private var incomplete: Set<String> = []
    /// As their settings were published.
    private var told: [String: [UsageSubject: CapacityResource]] = [:]

    init(_ usage: UsageDesk, _ monitoring: MonitoringHost, scale: @escaping () -> CapacityScale?) {
        self.usage = usage
        self.monitoring = monitoring
        self.scale = scale
        self.running = TimeText.now / Self.minute
    }

    func publish(_ round: UsageRound) {
        if round.at / Self.minute > self.running { self.endMinute(heard: round.heard, round.at) }
        self.time = WallTime(nanoseconds: round.at)
        self.incomplete.formUnion(round.incomplete)
        for (subject, counts) in round.counts {
            self.publishCapacity(counts, of: subject)
            self.publishRequests(counts, of: subject)
        }
        for (region, count) in round.userErrors {
            self.record("UserErrors", Tally(events: count), [:], in: region)
        }
        for (index, millionths) in round.backfills where !round.incomplete.contains(index.region) {
            let percent = Tally((Double(millionths) / 10_000).rounded())
            self.record("OnlineIndexPercentageProgress", percent, of: index)
            // The service's backfills take nothing of the index's capacity any more.
            self.record("OnlineIndexConsumedWriteCapacity", Tally(0), of: index)
            self.record("OnlineIndexThrottleEvents", Tally(0), of: index)
        }
        for region in round.heard where self.told[region] == nil || round.changed.contains(region) {
            self.publishSettings(in: region, at: max(round.at, self.running * Self.minute))
        }
        let next = round.at + UsageDesk.lead
        if next / Self.minute > self.running { self.endMinute(heard: round.heard, next) }
    }

    /// Who is known to have used nothing in the minute gets a zero, so that it can be scaled in.
    ///
    /// Not what is on demand and was never used: hundreds of idle tables shall cost nothing.
    private func endMinute(heard: Set<String>, _ now: UInt64) {
        self.time = WallTime(nanoseconds: (self.running + 1) * Self.minute - 1)
        for region in heard.subtracting(self.incomplete) {
            for (subject, resource) in self.told[region] ?? [:]
            where !resource.isOnDemand || self.usage.totals.counts[subject] != nil {
                for use in CapacityUse.allCases where self.consumers[use]?.contains(subject) != true
                {
                    self.record("Consumed\(use.word)CapacityUnits", Tally(0), of: subject)
                }
            }
        }
        self.running = now / Self.minute
        (self.consumers, self.incomplete, self.told) = ([:], [], [:])
    }

    private func publishCapacity(_ counts: UsageCounts, of subject: UsageSubject) {
        let perHalfUnit = (self.scale() ?? .real).unitsPerHalfUnit
        let units = { Tally($0, times: perHalfUnit) }
        var writes = counts.writes
        writes.merge(counts.replicated)
        for (use, tally) in [(CapacityUse.read, counts.reads), (.write, writes)]
        where tally.count > 0 {
            // A minute ends a little early, and a round may still be of it.
            if self.time.nanoseconds / Self.minute == self.running {
                self.consumers[use, default: []].insert(subject)
            }
            self.record("Consumed\(use.word)CapacityUnits", units(tally), of: subject)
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
            self.record("\(reason.use.word)ThrottleEvents", Tally(events: count), of: subject)
            self.record(
                "\(reason.use.word)\(limit)ThrottleEvents",
                Tally(events: count),
                of: subject
            )
        }
        self.record("TimeToLiveDeletedItemCount", Tally(events: counts.expired), of: subject)
        // In the source region, and only of what has arrived: while nothing does, it is silent.
        for (source, lags) in counts.lags {
            let dimensions = ["TableName": subject.table, "ReceivingRegion": subject.region]
            self.record("ReplicationLatency", Tally(lags), dimensions, in: source, "Milliseconds")
        }
    }

    private func publishRequests(_ counts: UsageCounts, of table: UsageSubject) {
        var stream = ["Operation": "GetRecords"]
        stream["StreamLabel"] = self.usage.resource(table)?.streamLabel
        self.record("ReturnedRecordsCount", Tally(counts.records), of: table, stream)
        self.record("ReturnedBytes", Tally(counts.recordBytes), of: table, stream, "Bytes")
        for (kind, requests) in counts.requests {
            let failed = Tally(events: requests.failedConditions)
            self.record("ConditionalCheckFailedRequests", failed, of: table)
            self.record("TransactionConflict", Tally(events: requests.conflicts), of: table)
            var sets = [["Operation": kind.operation]]
            if let verb = kind.verb { sets.append(["Operation": kind.operation, "Verb": verb]) }
            if kind.operation == "GetRecords", stream.count > 1 { sets.append(stream) }
            for set in sets {
                let latencies = Tally(requests.latencies)
                self.record("SuccessfulRequestLatency", latencies, of: table, set, "Milliseconds")
                self.record("ReturnedItemCount", Tally(requests.items), of: table, set)
                self.record("ThrottledRequests", Tally(events: requests.throttled), of: table, set)
                self.record("SystemErrors", Tally(events: requests.systemErrors), of: table, set)
            }
        }
    }

    /// Once a minute, and what changes at once.
    ///
    /// - Parameters:
    ///   - region: whose tables these are.
    ///   - time: within the running minute, also for a round of the one before, which has had its
    ///     datapoints.
    private func publishSettings(in region: String, at time: UInt64) {
        self.time = WallTime(nanoseconds: time)
        guard let resources = self.usage.resources(in: region) else { return }
        let told = self.told[region] ?? [:]
        self.told[region] = Dictionary(resources.map { ($0.subject, $0) }) { first, _ in first }
        for use in CapacityUse.allCases {
            let changed = resources.filter { told[$0.subject]?[use] != $0[use] }
            for resource in changed {
                if !resource.isOnDemand {
                    let units = Tally(Double(resource[use].provisioned))
                    self.record("Provisioned\(use.word)CapacityUnits", units, of: resource.subject)
                } else if let maximum = resource[use].maximum {
                    let units = Tally(Double(maximum))
                    self.record("OnDemandMax\(use.word)RequestUnits", units, of: resource.subject)
                }
            }
            guard !changed.isEmpty else { continue }
            let provisioned = resources.map { Double($0[use].provisioned) }
            let tableQuota = Double(Allowance.tableQuota)
            let figures = [
                ("AccountMax\(use.word)s", Self.accountQuota, "Count"),
                ("AccountMaxTableLevel\(use.word)s", tableQuota, "Count"),
                (
                    "AccountProvisioned\(use.word)CapacityUtilization",
                    100 * provisioned.reduce(0, +) / Self.accountQuota, "Percent"
                ),
                (
                    "MaxProvisionedTable\(use.word)CapacityUtilization",
                    100 * (provisioned.max() ?? 0) / tableQuota, "Percent"
                ),
            ]
            for (name, value, unit) in figures {
                self.record(name, Tally(value), [:], in: region, unit)
            }
        }
    }

    private func record(
        _ name: String,
        _ tally: Tally,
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
        _ tally: Tally,
        _ dimensions: Dimensions,
        in region: String,
        _ unit: String = "Count"
    ) {
        let metric = Metric("AWS/DynamoDB", name, dimensions)
        self.monitoring[region].record(tally, of: metric, unit: unit, at: self.time)
    }
}

extension MonitoringHost {
    /// Has what the nodes count appear as metrics and as Contributor Insights.
    func show(_ usage: UsageDesk, scale: @escaping () -> CapacityScale?) {
        let metrics = TableMetrics(usage, self, scale: scale)
        usage.observe { metrics.publish($0) }
        self.catchUp = { await usage.collect(withKeys: false) }
        self.insights = InsightRules(usage: usage, scale: scale)
    }
}

extension CapacityUse {
    fileprivate var word: String { self == .read ? "Read" : "Write" }
}

extension Tally {
    /// So many samples of one.
    fileprivate init(events count: UInt64) {
        self = count == 0 ? Tally() : Tally(1, count: Double(count))
    }

    fileprivate init(_ tally: UsageTally, times factor: Double = 1) {
        self.init()
        guard tally.count > 0 else { return }
        self = Tally(
            count: Double(tally.count),
            sum: Double(tally.sum) * factor,
            minimum: Double(tally.min) * factor,
            maximum: Double(tally.max) * factor
        )
    }

    /// In milliseconds.
    fileprivate init(_ durations: Durations) {
        self.init()
        let tally = durations.tally
        guard tally.count > 0 else { return }
        self = Tally(
            count: Double(tally.count),
            sum: Double(tally.sum) / 1e6,
            minimum: Double(tally.min) / 1e6,
            maximum: Double(tally.max) / 1e6,
            spread: durations.histogram.filled.map { (Double($0.value) / 1e6, Double($0.count)) }
        )
    }
}
