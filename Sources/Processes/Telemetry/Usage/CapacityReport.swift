import CommandKit
public import ControlAPI
public import Primitives
import Throttling

/// Builds the report of `atoll capacity`: consumption, limits and throttling.
///
/// Consumed units are unscaled, and limits are scaled as this cluster enforces them.
public struct CapacityReport {
    public typealias Capacity = SupervisorAPI.CapacityUsageReport

    public let summary: UsageLog.TimeBucket
    /// Nil if throttling is off.
    public let scale: CapacityScaleFactor?

    private static let keysMax = 10

    /// Serves `GET /v1/capacity`; the caller has validated `regions`.
    @MainLoop
    public static func handleCapacityRequest(
        to request: SupervisorAPI.CapacityRequest,
        usage: UsageCollector,
        regions: [String],
        scale: CapacityScaleFactor?
    ) async throws(APIError) -> Capacity {
        await usage.collectUsageNow()
        let (table, now) = (request.table, LocalTimeFormat.now)
        let seconds = min(request.last ?? 60, 1 << 20)
        let summary = usage.log.mergedBucket(forLast: seconds * 1_000_000_000, now: now)
        let listed = regions.flatMap { usage.tablesAndIndexes(in: $0) ?? [] }.map(\.subject)
        let subjects = Set(listed).union(summary.entries.keys)
            .filter { regions.contains($0.region) && (table == nil || $0.table == table) }
        let silent = regions.filter { !usage.respondingRegions.contains($0) }
        if let table, subjects.isEmpty, silent.isEmpty {
            let location = regions.count == 1 ? " in \(regions[0])" : ""
            throw APIError(
                404,
                "there is no table \(table)\(location)",
                hint: "List the tables: atoll tables"
            )
        }
        let report = CapacityReport(summary: summary, scale: scale)
        let tables = subjects.sorted().map {
            report.makeTableReport(for: $0, resource: usage.capacitySettings(of: $0))
        }
        return Capacity {
            ($0.capacity, $0.sinceNs, $0.nowNs) = (scale?.text ?? "off", summary.start, now)
            ($0.silentNodes, $0.endedNodes) = (usage.unresponsiveNodes, summary.lost.sorted())
            ($0.silentRegions, $0.tables) = (silent, tables)
        }
    }

    /// Reports one table or index; `resource` is nil if it was deleted.
    private func makeTableReport(for subject: TableOrIndexID, resource: TableOrIndexCapacity?)
        -> Capacity.Table
    {
        let entry = self.summary.entries[subject] ?? UsageLog.CapacityUsageEntry()
        var table = Capacity.Table()
        (table.table, table.index, table.region) = (subject.table, subject.index, subject.region)
        table.billingMode = resource.map { $0.isOnDemand ? "PAY_PER_REQUEST" : "PROVISIONED" }
        table.reads = self.makeUsageReport(for: .read, entry: entry, resource: resource)
        table.writes = self.makeUsageReport(for: .write, entry: entry, resource: resource)
        table.writes.replicatedUnits = Double(entry.replicated) / 2
        table.partitions = entry.partitions.sorted { $0.key < $1.key }.map { location, part in
            Capacity.Partition {
                ($0.partition, $0.readUnits) = (location, Double(part.reads) / 2)
                $0.writeUnits = Double(part.writes) / 2
                ($0.readsRefused, $0.writesRefused) = (
                    part.throttledCount(.read), part.throttledCount(.write)
                )
            }
        }
        table.hottestKeys = self.hottestKeys(by: .accessedKeys, of: subject)
        table.hottestItems = self.hottestKeys(by: .accessedItems, of: subject)
        table.refusedKeys = self.hottestKeys(by: .throttledKeys, of: subject)
        table.refusedItems = self.hottestKeys(by: .throttledItems, of: subject)
        let throttledKeys = self.hotKeyRanking(by: .throttledKeys, of: subject)
        table.remedies = ThrottleReason.all.filter { entry.total.throttles[$0] != nil }.map {
            ThrottleAdvice(subject: subject, reason: $0).formatAdvice(
                for: entry.total,
                throttledKeys: throttledKeys
            )
        }
        return table
    }

    private func makeUsageReport(
        for use: CapacityKind,
        entry: UsageLog.CapacityUsageEntry,
        resource: TableOrIndexCapacity?
    )
        -> Capacity.ConsumedUnits
    {
        let allowance = resource?.capacityLimit(for: use)
        let millionths = UInt64((self.scale ?? .real).millionths)
        let limit = { (allowance: CapacityLimit) in
            Double(allowance.unitsPerSecond * millionths) / 1e6
        }
        return Capacity.ConsumedUnits {
            $0.units = Double(entry.total[use]) / 2
            $0.peakPerSecond = Double(entry.peak[use]) / 2
            $0.limitPerSecond = allowance.map(limit)
            // An on-demand limit doubles with its peaks, which the supervisor does not know.
            $0.limitMayHaveGrown = allowance?.cause == .keyRange
            $0.partitionLimitPerSecond = limit(.perPartition(use))
            $0.refused = entry.total.throttledCount(use)
            for (reason, count) in entry.total.throttles where reason.use == use {
                $0.refusedFor[reason.cause.name] = count
            }
        }
    }

    private func hotKeyRanking(by rule: HotKeys.RankingKind, of subject: TableOrIndexID) -> HotKeys
    {
        self.summary.keys[UsagePollResult.HotKeyRankingID(subject: subject, rule: rule)]
            ?? HotKeys()
    }

    private func hottestKeys(by rule: HotKeys.RankingKind, of subject: TableOrIndexID) -> [Capacity
        .HotKeyUsage]
    {
        let amount = { (count: UInt64) in Double(count) / (rule.countsAccesses ? 2 : 1) }
        return self.hotKeyRanking(by: rule, of: subject).hottest.prefix(Self.keysMax).map { key in
            Capacity.HotKeyUsage {
                ($0.key, $0.partition) = (key.text, key.partition)
                ($0.reads, $0.writes) = (amount(key.reads), amount(key.writes))
                ($0.weight, $0.error) = (amount(key.minWeight), amount(key.error))
            }
        }
    }
}
