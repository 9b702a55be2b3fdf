import GlobalReplication
import JSON
import NodeCore
import Primitives
import Throttling

/// A node's usage counts, in numbered pages that are kept until the supervisor acknowledges them.
///
/// A lost response therefore loses no counts, and a duplicate is recognized by its number.
struct UsagePages {
    /// The most unacknowledged pages; further counts accumulate in the next page.
    private static let keptMax = 8

    private var kept: [(number: UInt64, text: [UInt8])] = []
    private var lastNumber: UInt64 = 0

    var hasRoom: Bool { self.kept.count < Self.keptMax }

    /// Serializes a `NodeAPI.Usage` directly, because it is large and is sent every second.
    func response(boot: UInt64, catalogVersion: UInt64, backfills: [IndexBackfillFraction]) -> [UInt8] {
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("boot", boot)
        writer.member("catalogVersion", catalogVersion)
        writer.objects("backfills", backfills) { writer, share in
            writer.member("table", share.table)
            writer.member("index", share.index)
            writer.member("millionths", share.millionths)
        }
        writer.array("pages", self.kept) { writer, page in
            writer.appendCommaIfNeeded()
            writer.verbatim(page.text)
        }
        writer.endObject()
        return writer.bytes
    }

    mutating func drop(through number: UInt64) { self.kept.removeAll { $0.number <= number } }

    /// Adds a page, unless nothing was counted.
    mutating func add(
        _ usage: UsagePage,
        _ requests: RequestLedger,
        regionName: (RegionID) -> String,
        tableName: (PartitionID) -> String?
    ) {
        guard !usage.isEmpty || !requests.isEmpty else { return }
        self.lastNumber += 1
        var writer = JSONWriter(reserving: 1_024)
        writer.beginObject()
        writer.member("number", self.lastNumber)
        writer.member("hasGap", usage.hasGap || requests.hasGap)
        writer.member("userErrors", requests.userErrors)
        writer.objects("cells", usage.cells) { $0.writeMembers(of: $1, regionName) }
        let rows = requests.rows.compactMap { row in
            (row.partition.map(tableName) ?? row.table).map { (table: $0, row: row) }
        }
        writer.objects("requests", rows) { $0.writeMembers(of: $1.row, table: $1.table) }
        writer.objects("rankings", usage.rankings) { $0.writeMembers(of: $1) }
        writer.endObject()
        self.kept.append((self.lastNumber, writer.bytes))
    }
}

extension JSONWriter {
    fileprivate mutating func writeMembers(of cell: UsageCell, _ regionName: (RegionID) -> String) {
        self.member("table", cell.table)
        if let index = cell.index { self.member("index", index) }
        if let position = cell.ordinal { self.member("partition", position) }
        self.writeTally("reads", cell.reads)
        self.writeTally("writes", cell.writes)
        self.writeTally("replicated", cell.replicated)
        self.writeTally("records", cell.records)
        self.writeTally("recordBytes", cell.recordBytes)
        self.writeIfNonzero("expired", cell.expired)
        self.objects("throttles", cell.throttles) { writer, throttles in
            writer.member("use", throttles.use.rawValue)
            writer.member("cause", throttles.cause.rawValue)
            writer.member("count", throttles.count)
        }
        self.objects("arrivals", cell.arrivals) { writer, arrivals in
            writer.member("source", regionName(arrivals.source))
            writer.member("bytes", arrivals.bytes)
            writer.writeDurations("lags", arrivals.lags)
        }
    }

    fileprivate mutating func writeMembers(of row: RequestLedger.Row, table: String) {
        self.member("table", table)
        self.member("operation", row.kind.operation)
        if let verb = row.kind.verb { self.member("verb", verb) }
        self.writeDurations("latencies", row.latencies)
        self.writeTally("items", row.items)
        self.writeIfNonzero("throttled", row.throttled)
        self.writeIfNonzero("failedConditions", row.failedConditions)
        self.writeIfNonzero("systemErrors", row.systemErrors)
        self.writeIfNonzero("conflicts", row.conflicts)
    }

    fileprivate mutating func writeMembers(of list: KeyRanking) {
        self.member("table", list.table)
        if let index = list.index { self.member("index", index) }
        self.member("rule", list.rule.rawValue)
        if let name = list.insightRule { self.member("insightRule", name) }
        self.member("total", list.ranking.total)
        self.member("keyCount", list.ranking.keyCount)
        self.member("othersMax", list.ranking.othersMax)
        self.objects("keys", list.keys) { writer, key in
            writer.member("key", key.text)
            if let position = key.ordinal { writer.member("partition", position) }
            writer.writeIfNonzero("reads", key.counter.reads)
            writer.writeIfNonzero("writes", key.counter.writes)
            writer.writeIfNonzero("error", key.counter.error)
        }
    }

    private mutating func writeIfNonzero(_ name: StaticString, _ count: UInt64) {
        if count > 0 { self.member(name, count) }
    }

    /// Writes a tally as `[count, sum, min, max]`.
    private mutating func writeTally(_ name: StaticString, _ tally: UsageTally) {
        guard tally.count > 0 else { return }
        self.array(name, [tally.count, tally.sum, tally.min, tally.max]) { $0.integer($1) }
    }

    /// A tally of nanoseconds, and `[bucket, count]` of each bucket that is not empty.
    private mutating func writeDurations(_ name: StaticString, _ values: Histogram) {
        guard !values.isEmpty else { return }
        self.beginObject(name)
        self.array("tally", [values.count, values.sum, values.min, values.max]) { $0.integer($1) }
        self.array("buckets", values.nonEmptyBuckets) { writer, filled in
            writer.beginArray()
            writer.integer(filled.bucket)
            writer.integer(filled.count)
            writer.endArray()
        }
        self.endObject()
    }
}
