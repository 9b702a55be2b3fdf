import ClusterReports
import ControlAPI
import JSON

/// Writes the DAX metrics of `GET /metrics`; counters reset when a node starts.
struct CacheMetrics {
    let reports: [CacheReport]
    let observations: [DaxCacheMonitor.CachePollResult]

    private var nodes: [(labels: PrometheusWriter.Labels, node: CacheReport.Node)] {
        self.reports.flatMap { report in
            report.nodes.map { (report.labels + [("node", $0.name)], $0) }
        }
    }

    func writeMetrics(to page: inout PrometheusWriter) {
        guard !self.reports.isEmpty else { return }
        self.writeNodeMetrics(to: &page)
        self.writeTableMetrics(to: &page)
        let samples = self.observations.compactMap { observation in
            observation.sample.map { (labels: observation.report.labels, sample: $0) }
        }
        page.beginMetric(
            "dax_compared_items",
            kind: .gauge,
            help: "Recently used cached items that were compared with their tables."
        )
        for (labels, sample) in samples {
            page.writeSample(labels, value: .integer(sample.compared))
        }
        page.beginMetric(
            "dax_stale_items",
            kind: .gauge,
            help: "Compared items whose cached value differs from the table."
        )
        for (labels, sample) in samples {
            page.writeSample(
                labels,
                value: sample.isInconclusive ? nil : .integer(sample.stale.count)
            )
        }
        page.beginMetric(
            "dax_stale_left_seconds",
            kind: .gauge,
            help: "Seconds until the last of the stale items expires."
        )
        for (labels, sample) in samples where !sample.isInconclusive {
            let left = sample.longestLeft.map { JSONValue.decimal($0, places: 9) }
            page.writeSample(labels, value: sample.stale.isEmpty ? 0 : left ?? .number("+Inf"))
        }
    }

    private func writeNodeMetrics(to page: inout PrometheusWriter) {
        let nodes = self.nodes
        page.beginMetric(
            "dax_node_ready",
            kind: .gauge,
            help: "1 if the DAX node is serving as primary or replica."
        )
        for (labels, node) in nodes {
            page.writeSample(labels, value: ["primary", "replica"].contains(node.role) ? 1 : 0)
        }
        page.beginMetric(
            "dax_node_primary",
            kind: .gauge,
            help: "1 if the DAX node reports that it is the primary."
        )
        for (labels, node) in nodes where node.status != nil {
            page.writeSample(labels, value: node.role == "primary" ? 1 : 0)
        }
        page.beginMetric("dax_items", kind: .gauge, help: "Entries in the DAX node's item cache.")
        for (labels, node) in nodes {
            page.writeSample(labels, value: node.items.map { .integer($0) })
        }
        let metrics: [((DaxNodeAPI.Status) -> JSONValue, String, PrometheusWriter.Kind, String)] = [
            ({ .integer($0.pages) }, "dax_pages", .gauge, "Entries in the DAX node's query cache."),
            (
                { .integer($0.bytes) }, "dax_used_bytes", .gauge,
                "Memory used by cache entries, in bytes."
            ),
            (
                { .integer($0.bytesMax) }, "dax_limit_bytes", .gauge,
                "Memory limit for cache entries, in bytes."
            ),
            (
                { .integer($0.evicted) }, "dax_evictions_total", .counter,
                "Cache entries evicted to free memory."
            ),
        ]
        for (field, name, kind, help) in metrics {
            page.beginMetric(name, kind: kind, help: help)
            for (labels, node) in nodes { page.writeSample(labels, value: node.status.map(field)) }
        }
    }

    private func writeTableMetrics(to page: inout PrometheusWriter) {
        let rows = self.nodes.flatMap { labels, node in
            node.tables.map { (labels: labels + [("table", $0.name)], row: $0) }
        }
        for (name, isHit) in [("hits", true), ("misses", false)] {
            page.beginMetric(
                "dax_\(name)_total",
                kind: .counter,
                help: "Cache \(name) of eventually consistent reads, by item or query page."
            )
            for (labels, row) in rows {
                let (items, pages) =
                    isHit ? (row.itemHits, row.pageHits) : (row.itemMisses, row.pageMisses)
                page.writeSample(labels + [("kind", "item")], count: items)
                page.writeSample(labels + [("kind", "query")], count: pages)
            }
        }
        page.beginMetric(
            "dax_saved_read_units_total",
            kind: .counter,
            help: "Read capacity units saved by cache hits."
        )
        for (labels, row) in rows {
            page.writeSample(labels, value: .capacityUnits(halfUnits: row.savedHalfUnits))
        }
    }
}

extension CacheReport {
    fileprivate var labels: PrometheusWriter.Labels {
        [("region", self.region), ("cache", self.name)]
    }
}
