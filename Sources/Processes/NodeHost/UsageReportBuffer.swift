import GlobalReplication
import JSON
import NodeCore
import Primitives
import Throttling

/// A node's usage counts, in numbered pages that are kept until the supervisor acknowledges them.
///
/// A lost response therefore loses no counts, and a duplicate is recognized by its number.
struct UsageReportBuffer {
    /// The most unacknowledged pages; further counts accumulate in the next page.
    private static let keptMax = 8

    private var unacknowledged: [(number: UInt64, text: [UInt8])] = []
    private var lastNumber: UInt64 = 0

    var hasRoom: Bool { self.unacknowledged.count < Self.keptMax }

    /// Serializes a `NodeAPI.UsageMetrics` directly, because it is large and is sent every second.
    func encodeResponse(
        boot: UInt64,
        catalogVersion: UInt64,
        backfills: [IndexBackfillFraction],
        transactions: [TransactionReport.Table]
    )
        -> [UInt8]
    {
        var writer = JSONWriter()
        writer.beginObject()
        writer.writeMember("boot", boot)
        writer.writeMember("catalogVersion", catalogVersion)
        writer.writeObjectArray("backfills", backfills) { writer, share in
            writer.writeMember("table", share.table)
            writer.writeMember("index", share.index)
            writer.writeMember("millionths", share.millionths)
        }
        writer.writeArray("pages", self.unacknowledged) { writer, page in
            writer.appendCommaIfNeeded()
            writer.writeRawBytes(page.text)
        }
        writer.writeObjectArray("transactions", transactions) { writer, table in
            writer.writeMember("id", table.id.number)
            writer.beginObject("counts")
            writer.writeMember("table", table.name)
            writer.writeMember("committed", table.committed)
            writer.writeMember("cancelled", table.cancelled)
            writer.writeMember("conflicts", table.conflicts)
            writer.writeMember("recovered", table.recovered)
            writer.endObject()
        }
        writer.endObject()
        return writer.bytes
    }

    mutating func dropAcknowledged(through number: UInt64) {
        self.unacknowledged.removeAll { $0.number <= number }
    }

    /// Adds a page, unless nothing was counted.
    mutating func appendUsageReport(
        usage: NodeUsageBatch,
        requests: RequestMetricsRecorder,
        regionName: (RegionID) -> String,
        tableName: (PartitionID) -> String?
    ) {
        guard !usage.isEmpty || !requests.isEmpty else { return }
        self.lastNumber += 1
        var writer = JSONWriter(reserving: 1_024)
        writer.beginObject()
        writer.writeMember("number", self.lastNumber)
        writer.writeMember("hasGap", usage.hasGap || requests.hasGap)
        writer.writeMember("userErrors", requests.userErrors)
        writer.writeObjectArray("cells", usage.cells) {
            $0.writeUsageCounts(of: $1, regionName: regionName)
        }
        let rows = requests.rows.compactMap { row in
            (row.partition.map(tableName) ?? row.table).map { (table: $0, row: row) }
        }
        writer.writeObjectArray("requests", rows) {
            $0.writeRequestCounts(of: $1.row, table: $1.table)
        }
        writer.writeObjectArray("rankings", usage.rankings) { $0.writeHotKeys(of: $1) }
        writer.writeObjectArray("indexLags", usage.indexLags) { writer, index in
            writer.writeMember("name", index.name)
            writer.writeDurations("lags", index.lags)
        }
        writer.endObject()
        self.unacknowledged.append((self.lastNumber, writer.bytes))
    }
}

extension JSONWriter {
    fileprivate mutating func writeUsageCounts(
        of cell: UsageCounters,
        regionName: (RegionID) -> String
    ) {
        self.writeMember("table", cell.table)
        if let index = cell.index { self.writeMember("index", index) }
        if let position = cell.ordinal { self.writeMember("partition", position) }
        self.writeSummaryStats("reads", cell.reads)
        self.writeSummaryStats("writes", cell.writes)
        self.writeSummaryStats("replicated", cell.replicated)
        self.writeSummaryStats("records", cell.records)
        self.writeSummaryStats("recordBytes", cell.recordBytes)
        self.writeIfNonzero("expired", cell.expired)
        self.writeObjectArray("throttles", cell.throttles) { writer, throttles in
            writer.writeMember("use", throttles.use.rawValue)
            writer.writeMember("cause", throttles.cause.rawValue)
            writer.writeMember("count", throttles.count)
        }
        self.writeObjectArray("arrivals", cell.arrivals) { writer, arrivals in
            writer.writeMember("source", regionName(arrivals.source))
            writer.writeMember("bytes", arrivals.bytes)
            writer.writeDurations("lags", arrivals.lags)
        }
    }

    fileprivate mutating func writeRequestCounts(
        of row: RequestMetricsRecorder.OperationMetrics,
        table: String
    ) {
        self.writeMember("table", table)
        self.writeMember("operation", row.kind.operation)
        if let verb = row.kind.verb { self.writeMember("verb", verb) }
        self.writeDurations("latencies", row.latencies)
        self.writeSummaryStats("items", row.items)
        self.writeIfNonzero("throttled", row.throttled)
        self.writeIfNonzero("failedConditions", row.failedConditions)
        self.writeIfNonzero("systemErrors", row.systemErrors)
        self.writeIfNonzero("conflicts", row.conflicts)
    }

    fileprivate mutating func writeHotKeys(of list: HotKeyRanking) {
        self.writeMember("table", list.table)
        if let index = list.index { self.writeMember("index", index) }
        self.writeMember("rule", list.rule.rawValue)
        if let name = list.insightRule { self.writeMember("insightRule", name) }
        self.writeMember("total", list.ranking.total)
        self.writeMember("keyCount", list.ranking.keyCount)
        self.writeMember("othersMax", list.ranking.othersMax)
        self.writeObjectArray("keys", list.keys) { writer, key in
            writer.writeMember("key", key.text)
            if let position = key.ordinal { writer.writeMember("partition", position) }
            writer.writeIfNonzero("reads", key.counter.reads)
            writer.writeIfNonzero("writes", key.counter.writes)
            writer.writeIfNonzero("error", key.counter.error)
        }
    }

    private mutating func writeIfNonzero(_ name: StaticString, _ count: UInt64) {
        if count > 0 { self.writeMember(name, count) }
    }

    /// Writes a tally as `[count, sum, min, max]`.
    private mutating func writeSummaryStats(_ name: StaticString, _ tally: UsageStatistic) {
        guard tally.count > 0 else { return }
        self.writeArray(name, [tally.count, tally.sum, tally.min, tally.max]) {
            $0.writeInteger($1)
        }
    }

    /// A tally of nanoseconds, and `[bucket, count]` of each bucket that is not empty.
    fileprivate mutating func writeDurations(_ name: StaticString, _ values: Histogram) {
        guard !values.isEmpty else { return }
        self.beginObject(name)
        self.writeArray("tally", [values.count, values.sum, values.min, values.max]) {
            $0.writeInteger($1)
        }
        self.writeArray("buckets", values.nonEmptyBuckets) { writer, filled in
            writer.beginArray()
            writer.writeInteger(filled.bucket)
            writer.writeInteger(filled.count)
            writer.endArray()
        }
        self.endObject()
    }
}
