import ClusterReports
import CommandKit
public import ControlServer
import JSON
public import Primitives
import Throttling

/// What `atoll capacity` is told: who has used what against which limit, and who was refused.
///
/// Units are the true ones, and a limit is where it is met here.
public struct CapacityReport {
    public let summary: UsageLog.Slice
    /// Nil while nobody is throttled.
    public let scale: CapacityScale?

    private static let keysMax = 10

    /// `GET /v1/capacity?table=T&region=R&last=SECONDS`; the regions are the cluster's.
    @MainLoop
    public static func answer(
        _ request: ControlRequest,
        _ usage: UsageDesk,
        regions: [String],
        scale: CapacityScale?
    ) async -> ControlAnswer {
        await usage.collect()
        let (table, now) = (request.value("table"), TimeText.now)
        let seconds = min(request.value("last").flatMap { UInt64($0) } ?? 60, 1 << 20)
        let summary = usage.log.summary(last: seconds * 1_000_000_000, now: now)
        let listed = regions.flatMap { usage.resources(in: $0) ?? [] }.map(\.subject)
        let subjects = Set(listed).union(summary.entries.keys)
            .filter { regions.contains($0.region) && (table == nil || $0.table == table) }
        let unheard = regions.filter { !usage.heard.contains($0) }
        if let table, subjects.isEmpty, unheard.isEmpty {
            let place = regions.count == 1 ? " in \(regions[0])" : ""
            return .error(
                404,
                "there is no table \(table)\(place)",
                hint: "List the tables: atoll status"
            )
        }
        let report = CapacityReport(summary: summary, scale: scale)
        let texts = { (texts: [String]) in JSONValue.array(texts.map { .string($0) }) }
        return ControlAnswer(
            200,
            [
                "capacity": .string(scale?.text ?? "off"),
                "sinceNs": .integer(summary.start),
                "nowNs": .integer(now),
                "silentNodes": texts(usage.silent),
                "endedNodes": texts(summary.lost.sorted()),
                "silentRegions": texts(unheard),
                "tables": .array(subjects.sorted().map { report.json($0, usage.resource($0)) }),
            ]
        )
    }

    /// Without a resource it was deleted.
    private func json(_ subject: UsageSubject, _ resource: CapacityResource?) -> JSONValue {
        let entry = self.summary.entries[subject] ?? UsageLog.Entry()
        var writes = self.json(.write, entry, resource)
        writes["replicatedUnits"] = .units(half: entry.replicated)
        let partitions = entry.partitions.sorted { $0.key < $1.key }.map {
            place,
            part -> JSONValue in
            [
                "partition": .integer(place),
                "readUnits": .units(half: part.reads), "writeUnits": .units(half: part.writes),
                "readsRefused": .integer(part.refused(.read)),
                "writesRefused": .integer(part.refused(.write)),
            ]
        }
        let refusedKeys = self.keys(.throttledKeys, subject)
        let remedies = ThrottleReason.all.filter { entry.whole.throttles[$0] != nil }.map {
            JSONValue.string(Remedy(subject: subject, reason: $0).text(entry.whole, refusedKeys))
        }
        return [
            "table": .string(subject.table),
            "index": subject.index.map { .string($0) } ?? .null,
            "region": .string(subject.region),
            "billingMode": resource.map { $0.isOnDemand ? "PAY_PER_REQUEST" : "PROVISIONED" }
                ?? .null,
            "reads": self.json(.read, entry, resource),
            "writes": writes,
            "partitions": .array(partitions),
            "hottestKeys": self.json(.accessedKeys, subject),
            "hottestItems": self.json(.accessedItems, subject),
            "refusedKeys": self.json(.throttledKeys, subject),
            "refusedItems": self.json(.throttledItems, subject),
            "remedies": .array(remedies),
        ]
    }

    private func json(_ use: CapacityUse, _ entry: UsageLog.Entry, _ resource: CapacityResource?)
        -> JSONValue
    {
        let allowance = resource?.allowance(use)
        let millionths = UInt64((self.scale ?? .real).millionths)
        let limit = { (allowance: Allowance) in
            JSONValue.decimal(allowance.unitsPerSecond * millionths, places: 6)
        }
        let causes = ThrottleCause.allCases.compactMap { cause in
            entry.whole.throttles[ThrottleReason(use: use, cause: cause)]
                .map { JSONValue.Member(cause.name, .integer($0)) }
        }
        return [
            "units": .units(half: entry.whole[use]),
            "peakPerSecond": .units(half: entry.peak[use]),
            "limitPerSecond": allowance.map(limit) ?? .null,
            // On demand it doubles with its peaks, of which the supervisor is not told.
            "limitMayHaveGrown": .bool(allowance?.cause == .keyRange),
            "partitionLimitPerSecond": limit(.keyRange(use)),
            "refused": .integer(entry.whole.refused(use)),
            "refusedFor": .object(causes),
        ]
    }

    private func keys(_ rule: HotKeys.Rule, _ subject: UsageSubject) -> HotKeys {
        self.summary.keys[UsageRound.Ranking(subject: subject, rule: rule)] ?? HotKeys()
    }

    /// Reads and writes are lower bounds; together they weigh `error` more at most.
    private func json(_ rule: HotKeys.Rule, _ subject: UsageSubject) -> JSONValue {
        let amount = { rule.isOfAccesses ? JSONValue.units(half: $0) : .integer($0) }
        return .array(
            self.keys(rule, subject).hottest.prefix(Self.keysMax).map { key in
                [
                    "key": .string(key.text),
                    "partition": key.partition.map { .integer($0) } ?? .null,
                    "reads": amount(key.reads), "writes": amount(key.writes),
                    "weight": amount(key.least), "error": amount(key.error),
                ]
            }
        )
    }
}
