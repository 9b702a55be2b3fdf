import ClusterReports
public import CommandKit
public import ControlAPI

/// Renders the output of `atoll dax`: each cluster's nodes, tables, entry ages and stale items.
public struct CacheView {
    private typealias Cluster = SupervisorAPI.DaxUsage.Cluster

    private let reports: [Cluster]
    private let style: TextStyle
    private let clusterOption: String

    private static let staleShownMax = 10

    public init(_ use: SupervisorAPI.DaxUsage, _ style: TextStyle, clusterOption: String = "") {
        self.reports = use.clusters
        self.style = style
        self.clusterOption = clusterOption
    }

    public var text: String {
        guard !self.reports.isEmpty else {
            return "there is no DAX cluster\n  \(CacheReport.setupHint)\n  To estimate what a "
                + "cache would save: atoll cost\(self.clusterOption)\n"
        }
        let parts = self.reports.flatMap { report in
            [
                self.renderHeading(report) + self.renderNodes(report),
                self.renderTableHitRates(report), self.renderAgeHistogram(report),
            ]
                + [self.renderStaleItems(report)]
        }
        let note =
            "Counters reset when a node restarts. Cached queries are not checked for staleness."
        return (parts.filter { !$0.isEmpty } + [self.style.dim(note) + "\n"])
            .joined(separator: "\n")
    }

    private func renderHeading(_ report: Cluster) -> String {
        let (item, page) = (report.itemLifetimeNs, report.pageLifetimeNs)
        let items = item == 0 ? "until they are evicted" : "for " + Self.formatDuration(item)
        let pages = page == 0 ? "not at all" : "for " + Self.formatDuration(page)
        return "\(self.style.bold("\(report.name) in \(report.region)")): "
            + "\(report.url), SDK endpoint "
            + "\(report.endpoint)\n  items are cached \(items), queries "
            + "\(pages); \(DisplayFormat.bytes(report.bytesMax)) per node\n\n"
    }

    private func renderNodes(_ report: Cluster) -> String {
        var table = ReportTable(
            indent: 2,
            headings: [
                "node", "port", "role", "uptime", "hits", "misses", "items", "queries",
                "memory", "evicted", "expired",
            ],
            shrinking: [.drop("port"), .drop("expired"), .drop("queries"), .drop("misses")]
        )
        for node in report.nodes {
            let head: [TableCell] = [.plain(node.name), .number("\(node.port)")]
            guard let status = node.status else {
                table.addRow(head + [.bad(node.role)] + Array(repeating: .number("?"), count: 8))
                continue
            }
            let metrics = [
                Self.formatDuration(status.uptimeNs), "\(node.counts.hits)",
                "\(node.counts.misses)", "\(node.items ?? 0)",
                "\(status.pages)", DisplayFormat.bytes(UInt64(clamping: status.bytes)),
                "\(status.evicted)", "\(status.expired)",
            ]
            let role: TableCell = node.role == "primary" ? .good(node.role) : .plain(node.role)
            table.addRow(head + [role] + metrics.map { .number($0) })
        }
        return table.rendered(self.style)
    }

    private func renderTableHitRates(_ report: Cluster) -> String {
        guard let totals = report.extra.totals else { return "" }
        let unresponsive = report.nodes.filter { $0.status == nil }.map(\.name).joined(
            separator: ", "
        )
        let gap =
            unresponsive.isEmpty
            ? "" : self.style.yellow("  counters are missing for \(unresponsive)") + "\n"
        guard !totals.tables.isEmpty else { return "  no requests counted\n" + gap }
        var table = ReportTable(
            indent: 2,
            headings: [
                "table", "hit rate", "item hits", "misses", "query hits", "misses", "bypassed",
                "writes", "RCU saved",
            ],
            shrinking: [.drop("bypassed"), .drop("writes"), .shorten("table", to: 12)]
        )
        for row in totals.tables {
            let counts = [
                row.itemHits, row.itemMisses, row.pageHits, row.pageMisses, row.passed, row.writes,
            ].map(\.description)
            let rate = DisplayFormat.hitRate(hits: row.hits, misses: row.misses) ?? "–"
            let metrics = [rate] + counts + [CapacityView.formatUnits(row.savedReadUnits)]
            table.addRow([.plain(row.name ?? "")] + metrics.map { .number($0) })
        }
        return table.rendered(self.style) + gap
    }

    private func renderAgeHistogram(_ report: Cluster) -> String {
        guard let ages = report.extra.totals?.ages else { return "" }
        let rows = [
            (title: "in cache", counts: ages.held), (title: "when served", counts: ages.served),
        ]
        guard rows.contains(where: { $0.counts.contains { $0 > 0 } }) else { return "" }
        let bounds = ages.boundsNs.map(Self.formatDuration)
        var table = ReportTable(indent: 2, headings: ["age up to"] + bounds + ["more"])
        for (title, counts) in rows {
            table.addRow([.plain(title)] + counts.map { .number($0 == 0 ? "–" : "\($0)") })
        }
        return table.rendered(self.style)
    }

    private func renderStaleItems(_ report: Cluster) -> String {
        guard let sample = report.stale, let count = sample.count else {
            let who =
                report.stale == nil ? "DAX" : "database"
            return self.style.yellow("  stale: unknown, because no \(who) node reported its items")
                + "\n"
        }
        let (sampled, compared) = (sample.sampled, sample.compared)
        guard sampled > 0 else { return "  stale: none, the item cache is empty\n" }
        var text = "  stale: \(count) of the \(sampled) most recently used items"
        if compared < sampled { text += "; \(sampled - compared) could not be compared" }
        guard count > 0 else { return text + "\n" }
        var table = ReportTable(
            indent: 2,
            headings: ["table", "key", "cached value", "table value", "written in", "expires in"],
            shrinking: [.shorten("key", to: 12), .drop("written in")]
        )
        for entry in sample.entries.prefix(Self.staleShownMax) {
            let texts = [
                entry.table, entry.key, entry.cached, entry.stored, entry.writtenIn ?? "–",
            ].map(TableCell.plain)
            table.addRow(texts + [.warningNumber(entry.leftNs.map(Self.formatDuration) ?? "never")])
        }
        let more = count > Self.staleShownMax ? "--json lists all. " : ""
        let flush = "atoll dax flush --region \(report.region)\(self.clusterOption)"
        return self.style.yellow(text) + "\n" + table.rendered(self.style)
            + self.style.dim("  \(more)To flush the cache: \(flush)") + "\n"
    }

    /// Formats a duration as a topology file does: `10ms`, `42s`, `4m 58s`, `1h`.
    private static func formatDuration(_ nanoseconds: UInt64) -> String {
        let seconds = nanoseconds / 1_000_000_000
        guard seconds > 0 else { return "\(nanoseconds / 1_000_000)ms" }
        let parts = [(seconds / 3_600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")]
        return parts.drop { $0.0 == 0 }.prefix(2).filter { $0.0 > 0 }.map { "\($0.0)\($0.1)" }
            .joined(separator: " ")
    }

    /// Renders the result of `atoll dax flush`.
    static func renderFlushResult(_ report: SupervisorAPI.DaxFlushResult, style: TextStyle)
        -> String
    {
        let what = report.table.map { "table \($0)" } ?? "all tables"
        let (done, open) = (report.flushed, report.unconfirmed)
        guard done.count + open.count > 0 else {
            return "no DAX node is running; nodes restart with an empty cache\n"
        }
        let text = "\(done.count) of \(done.count + open.count) running nodes flushed \(what)\n"
        guard !open.isEmpty else { return text }
        let warning =
            "  no response from \(open.joined(separator: ", ")): their caches may not be "
            + "flushed"
        return text + style.yellow(warning) + "\n"
    }
}
