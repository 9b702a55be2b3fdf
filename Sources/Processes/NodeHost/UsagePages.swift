import GlobalReplication
import JSON
import NodeCore
import Primitives
import Throttling

/// What the node has counted, in numbered pages that are kept until the supervisor has them.
///
/// So an answer that is lost loses nothing, and one that comes twice is known by its number.
struct UsagePages {
    /// While so many wait, counting goes on in the next one.
    private static let keptMax = 8

    private var kept: [(number: UInt64, text: [UInt8])] = []
    private var lastNumber: UInt64 = 0

    var hasRoom: Bool { self.kept.count < Self.keptMax }

    /// Serializes a `NodeAPI.Usage` directly, because it is large and is sent every second.
    func response(boot: UInt64, catalogVersion: UInt64, backfills: [BackfillShare]) -> [UInt8] {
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
            writer.separate()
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
        writer.objects("cells", usage.cells) { $0.members(of: $1, regionName) }
        let rows = requests.rows.compactMap { row in
            (row.partition.map(tableName) ?? row.table).map { (table: $0, row: row) }
        }
        writer.objects("requests", rows) { $0.members(of: $1.row, table: $1.table) }
        writer.objects("rankings", usage.rankings) { $0.members(of: $1) }
        writer.endObject()
        self.kept.append((self.lastNumber, writer.bytes))
    }
}

extension JSONWriter {
    fileprivate mutating func members(of cell: UsageCell, _ regionName: (RegionID) -> String) {
        self.member("table", cell.table)
        if let index = cell.index { self.member("index", index) }
        if let place = cell.place { self.member("partition", place) }
        self.tally("reads", cell.reads)
        self.tally("writes", cell.writes)
        self.tally("replicated", cell.replicated)
        self.tally("records", cell.records)
        self.tally("recordBytes", cell.recordBytes)
        self.count("expired", cell.expired)
        self.objects("throttles", cell.throttles) { writer, throttles in
            writer.member("use", throttles.use.rawValue)
            writer.member("cause", throttles.cause.rawValue)
            writer.member("count", throttles.count)
        }
        self.objects("arrivals", cell.arrivals) { writer, arrivals in
            writer.member("source", regionName(arrivals.source))
            writer.member("bytes", arrivals.bytes)
            writer.durations("lags", arrivals.lags)
        }
    }

    fileprivate mutating func members(of row: RequestLedger.Row, table: String) {
        self.member("table", table)
        self.member("operation", row.kind.operation)
        if let verb = row.kind.verb { self.member("verb", verb) }
        self.durations("latencies", row.latencies)
        self.tally("items", row.items)
        self.count("throttled", row.throttled)
        self.count("failedConditions", row.failedConditions)
        self.count("systemErrors", row.systemErrors)
        self.count("conflicts", row.conflicts)
    }

    fileprivate mutating func members(of list: KeyRanking) {
        self.member("table", list.table)
        if let index = list.index { self.member("index", index) }
        self.member("rule", list.rule.rawValue)
        if let name = list.insightRule { self.member("insightRule", name) }
        self.member("total", list.ranking.total)
        self.member("keyCount", list.ranking.keyCount)
        self.member("othersMax", list.ranking.othersMax)
        self.objects("keys", list.keys) { writer, key in
            writer.member("key", key.text)
            if let place = key.place { writer.member("partition", place) }
            writer.count("reads", key.counter.reads)
            writer.count("writes", key.counter.writes)
            writer.count("error", key.counter.error)
        }
    }

    private mutating func count(_ name: StaticString, _ count: UInt64) {
        if count > 0 { self.member(name, count) }
    }

    /// `[count, sum, least, greatest]`.
    private mutating func tally(_ name: StaticString, _ tally: UsageTally) {
        guard tally.count > 0 else { return }
        self.array(name, [tally.count, tally.sum, tally.min, tally.max]) { $0.integer($1) }
    }

    /// A tally of nanoseconds, and `[bucket, count]` of each bucket that is not empty.
    private mutating func durations(_ name: StaticString, _ values: Histogram) {
        guard !values.isEmpty else { return }
        self.beginObject(name)
        self.array("tally", [values.count, values.sum, values.min, values.max]) { $0.integer($1) }
        self.array("buckets", values.filled) { writer, filled in
            writer.beginArray()
            writer.integer(filled.bucket)
            writer.integer(filled.count)
            writer.endArray()
        }
        self.endObject()
    }
}
