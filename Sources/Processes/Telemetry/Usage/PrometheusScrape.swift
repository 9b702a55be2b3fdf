import ClusterProcesses
import ClusterReports
import CommandKit
public import ControlAPI
import EventLoop
import JSON
public import Primitives
import Throttling
import Topology

/// The cluster's response to `GET /metrics`.
///
/// Counters start with the supervisor. A table's counters appear at zero as soon as it exists, so
/// that rates include its first requests. An unknown value has no sample.
public struct PrometheusScrape {
    /// The same status that `atoll status` shows.
    public let status: ClusterStatus
    /// The gateway's counters; empty if it does not respond.
    public let endpoints: [GatewayAPI.RegionStatus]
    public let backlogs: [LagReport.TableRegionPair: ReplicationBacklog]
    public let totals: UsageTotals
    public let resources: [TableOrIndexCapacity]
    /// Nodes whose counts are missing.
    public let silent: [String]
    public let scale: CapacityScaleFactor?
    public let caches: [DaxCacheMonitor.CachePollResult]

    private typealias UsageByResource = [(subject: TableOrIndexID, counts: UsageCounts)]

    /// The current regions; removed ones are not reported.
    private var regions: [String] { self.status.regions.map(\.name) }

    public var text: String {
        let regions = self.regions
        let subjects = Set(self.resources.map(\.subject)).union(self.totals.counts.keys)
            .filter { regions.contains($0.region) }.sorted()
            .map { (subject: $0, counts: self.totals.counts[$0] ?? UsageCounts()) }
        var page = PrometheusWriter()
        self.writeNodeMetrics(to: &page)
        self.writeHostMetrics(to: &page)
        self.writeClusterMetrics(to: &page)
        self.writeClientMetrics(to: &page)
        self.writeCapacityMetrics(of: subjects, to: &page)
        self.writeRequestMetrics(of: subjects, to: &page)
        self.writeReplicationMetrics(of: subjects, to: &page)
        CacheMetrics(reports: self.status.dax ?? [], observations: self.caches).writeMetrics(
            to: &page
        )
        return page.text
    }

    private func writeNodeMetrics(to page: inout PrometheusWriter) {
        let nodes = self.status.regions.flatMap { region in
            region.nodes.map {
                node -> (labels: PrometheusWriter.Labels, node: ClusterStatus.Node) in
                ([("region", region.name), ("zone", node.zone), ("node", node.name)], node)
            }
        }
        func writePerNodeMetric(
            _ name: String,
            _ kind: PrometheusWriter.Kind,
            _ help: String,
            _ value: (ClusterStatus.Node) -> JSONValue?
        ) {
            page.beginMetric(name, kind: kind, help: help)
            for (labels, node) in nodes { page.writeSample(labels, value: value(node)) }
        }
        writePerNodeMetric("node_ready", .gauge, "1 if the node's state in atoll status is ready.")
        {
            $0.state == "ready" ? 1 : 0
        }
        writePerNodeMetric(
            "node_uncounted",
            .gauge,
            "1 if the node is running but does not report its usage counters."
        ) {
            self.silent.contains($0.name) ? 1 : 0
        }
        writePerNodeMetric("node_resident_bytes", .gauge, "Resident memory of the node, in bytes.")
        {
            $0.report.map { .integer($0.residentBytes) }
        }
        // The process IDs of nodes on other hosts mean nothing here.
        let isLocal = self.status.hosts?.isEmpty ?? true
        writePerNodeMetric(
            "node_proportional_bytes",
            .gauge,
            "Memory of a local node with its share of shared pages (PSS), in bytes."
        ) {
            (isLocal ? $0.pid : nil).flatMap(ProcessTable.proportionalBytes).map { .integer($0) }
        }
        writePerNodeMetric(
            "node_cpu_seconds_total",
            .counter,
            "CPU time used by the node, in seconds."
        ) {
            $0.report.map { .decimal($0.cpuMicroseconds, places: 6) }
        }
        writePerNodeMetric(
            "node_groups_led",
            .gauge,
            "Raft groups (partitions and catalogs) that the node leads."
        ) {
            $0.report.map { .integer($0.groups.leading) }
        }
    }

    private func writeHostMetrics(to page: inout PrometheusWriter) {
        guard let hosts = self.status.hosts, !hosts.isEmpty else { return }
        func writeSecondsGauge(
            _ name: String,
            places: Int,
            _ help: String,
            _ value: (HostStatus) -> Int64?
        ) {
            page.beginMetric("host_\(name)_seconds", kind: .gauge, help: help)
            for host in hosts {
                guard let value = value(host) else { continue }
                let digits = JSONValue.decimal(value.magnitude, places: places).numberText
                page.writeSample(
                    [("host", host.host)],
                    value: digits.map { .number(value < 0 ? "-" + $0 : $0) }
                )
            }
        }
        writeSecondsGauge(
            "clock_offset",
            places: 9,
            "Wall-clock offset of the host from the supervisor, in seconds."
        ) { $0.clockOffsetNs }
        writeSecondsGauge("clock_error", places: 9, "Error bound of the clock offset, in seconds.")
        {
            $0.clockErrorNs.flatMap { Int64(exactly: $0) }
        }
        writeSecondsGauge(
            "round_trip",
            places: 6,
            "Round-trip time from the supervisor to the host, in seconds."
        ) { $0.roundTripUs.flatMap { Int64(exactly: $0) } }
        page.beginMetric(
            "agent_heard",
            kind: .gauge,
            help: "1 if the node's agent responds and accepts commands."
        )
        for host in hosts {
            for agent in host.agents {
                page.writeSample(
                    [("host", host.host), ("node", agent.node)],
                    value: agent.trouble == nil ? 1 : 0
                )
            }
        }
    }

    private func writeClusterMetrics(to page: inout PrometheusWriter) {
        let failures = self.status.regions.map { ($0.name, $0.requestFailure) }
        page.beginMetric(
            "region_outage",
            kind: .gauge,
            help: "1 if a fault makes the region's endpoint fail all requests."
        )
        for (region, failure) in failures {
            page.writeSample([("region", region)], value: failure?.isTotal == true ? 1 : 0)
        }
        page.beginMetric(
            "region_partial_outage",
            kind: .gauge,
            help: "1 if a fault makes the region's endpoint fail some requests."
        )
        for (region, failure) in failures {
            page.writeSample([("region", region)], value: failure?.isPartial == true ? 1 : 0)
        }
        let faults = self.status.faults
        page.beginMetric("faults", kind: .gauge, help: "Number of active faults.")
        page.writeSample([], value: .integer(faults.count))
        page.beginMetric("fault_info", kind: .gauge, help: "One series per active fault; always 1.")
        for fault in faults {
            page.writeSample(
                [("id", fault.id), ("kind", fault.kind), ("title", fault.title)],
                value: 1
            )
        }
    }

    private func writeClientMetrics(to page: inout PrometheusWriter) {
        page.beginMetric(
            "client_requests_total",
            kind: .counter,
            help: "Requests as their clients saw them end, since the gateway started."
        )
        for endpoint in self.endpoints {
            let outcomes = [
                ("success", endpoint.succeeded), ("rejected", endpoint.rejected),
                ("error", endpoint.errors),
            ]
            for (name, count) in outcomes {
                page.writeSample([("region", endpoint.region), ("outcome", name)], count: count)
            }
        }
        page.beginMetric(
            "region_port_closed",
            kind: .gauge,
            help: "1 if the region's port refuses connections, so that some errors go uncounted."
        )
        for endpoint in self.endpoints {
            page.writeSample([("region", endpoint.region)], value: endpoint.refuse ? 1 : 0)
        }
    }

    private func writeCapacityMetrics(of subjects: UsageByResource, to page: inout PrometheusWriter)
    {
        let millionths = UInt64((self.scale ?? .real).millionths)
        page.beginMetric(
            "capacity_scale",
            kind: .gauge,
            help: "Factor applied to DynamoDB's capacity limits; 0 if throttling is off."
        )
        page.writeSample([], value: self.scale == nil ? 0 : .decimal(millionths, places: 6))
        page.beginMetric(
            "capacity_limit_units",
            kind: .gauge,
            help:
                "Scaled limit in capacity units per second; "
                + "for on-demand tables, the initial limit."
        )
        for resource in self.resources {
            for use in CapacityKind.allCases {
                let mode = resource.isOnDemand ? "on_demand" : "provisioned"
                page.writeSample(
                    resource.subject.labels + [("use", "\(use)"), ("mode", mode)],
                    value: .decimal(
                        resource.capacityLimit(for: use).unitsPerSecond * millionths,
                        places: 6
                    )
                )
            }
        }
        page.beginMetric(
            "consumed_units_total",
            kind: .counter,
            help: "Capacity units consumed, unscaled."
        )
        for (subject, counts) in subjects {
            let tallies = [
                ("read", "local", counts.reads), ("write", "local", counts.writes),
                ("write", "replication", counts.replicated),
            ]
            for (use, source, tally) in tallies {
                let labels = subject.labels + [("use", use), ("source", source)]
                page.writeSample(labels, value: .capacityUnits(halfUnits: tally.sum))
            }
        }
        page.beginMetric(
            "throttle_events_total",
            kind: .counter,
            help: "Throttled reads and writes."
        )
        for (subject, counts) in subjects {
            for reason in ThrottleReason.all {
                page.writeSample(
                    subject.labels + [("use", "\(reason.use)"), ("cause", reason.cause.name)],
                    count: counts.throttles[reason] ?? 0
                )
            }
        }
    }

    private func writeRequestMetrics(of subjects: UsageByResource, to page: inout PrometheusWriter)
    {
        let tables = subjects.filter { $0.subject.index == nil }
        let rows = tables.flatMap { subject, counts in
            counts.operations.sorted { $0.key < $1.key }.map {
                (labels: subject.labels + [("operation", $0.key)], counts: $0.value)
            }
        }
        page.beginMetric(
            "requests_total",
            kind: .counter,
            help: "Requests, counted once per table that they access."
        )
        for (labels, counts) in rows {
            let outcomes = [
                ("success", counts.latencies.tally.count), ("throttled", counts.throttled),
                ("condition_failed", counts.failedConditions), ("conflict", counts.conflicts),
                ("system_error", counts.systemErrors),
            ]
            for (name, count) in outcomes {
                page.writeSample(labels + [("outcome", name)], count: count)
            }
        }
        page.beginMetric(
            "request_duration_seconds",
            kind: .writeHistogram,
            help: "Latency of successful requests, measured in the node, in seconds."
        )
        for (labels, counts) in rows { page.writeHistogram(labels, durations: counts.latencies) }
        page.beginMetric(
            "user_errors_total",
            kind: .counter,
            help: "Requests rejected because of a client error."
        )
        for region in self.regions {
            page.writeSample([("region", region)], count: self.totals.userErrors[region] ?? 0)
        }
        page.beginMetric(
            "expired_items_total",
            kind: .counter,
            help: "Items deleted by Time to Live (TTL)."
        )
        for (subject, counts) in tables { page.writeSample(subject.labels, count: counts.expired) }
        page.beginMetric(
            "stream_records_total",
            kind: .counter,
            help: "Stream records returned by GetRecords."
        )
        for (subject, counts) in tables {
            page.writeSample(subject.labels, count: counts.records.sum)
        }
    }

    private func writeReplicationMetrics(
        of subjects: UsageByResource,
        to page: inout PrometheusWriter
    ) {
        var arrivals: [LagReport.TableRegionPair: (lags: DurationStats, bytes: UInt64)] = self
            .backlogs.mapValues {
                _ in (DurationStats(), 0)
            }
        let regions = self.regions
        for (subject, counts) in subjects {
            for (source, lags) in counts.lags where regions.contains(source) {
                let route = LagReport.TableRegionPair(
                    table: subject.table,
                    source: source,
                    destination: subject.region
                )
                arrivals[route] = (lags, counts.receivedBytes[source] ?? 0)
            }
        }
        let routes = arrivals.sorted { $0.key < $1.key }
        page.beginMetric(
            "replication_lag_seconds",
            kind: .writeHistogram,
            help: "Replication lag of changes received from another region, in seconds."
        )
        for (route, arrived) in routes {
            page.writeHistogram(route.labels, durations: arrived.lags)
        }
        page.beginMetric(
            "replication_bytes_total",
            kind: .counter,
            help: "Bytes of changes received from another region."
        )
        for (route, arrived) in routes { page.writeSample(route.labels, count: arrived.bytes) }
        let backlogs = self.backlogs.sorted { $0.key < $1.key }
        page.beginMetric(
            "replication_backlog_changes",
            kind: .gauge,
            help: "Changes not yet replicated (lower bound)."
        )
        for (route, backlog) in backlogs {
            // A source that was caught up when it went silent may have any backlog by now.
            let least = backlog.changes == .atLeast(0) ? nil : backlog.changes.lowerBound
            page.writeSample(route.labels, value: least.map { .integer($0) })
        }
        page.beginMetric(
            "replication_backlog_age_seconds",
            kind: .gauge,
            help: "Approximate age of the oldest unreplicated change, in seconds."
        )
        for (route, backlog) in backlogs {
            let age = backlog.age.upperBound ?? backlog.age.lowerBound
            page.writeSample(route.labels, value: age.map { .decimal($0, places: 6) })
        }
    }
}

extension TableOrIndexID {
    fileprivate var labels: PrometheusWriter.Labels {
        [("region", self.region), ("table", self.table)]
            + (self.index.map { [("index", $0)] } ?? [])
    }
}

extension LagReport.TableRegionPair {
    fileprivate var labels: PrometheusWriter.Labels {
        [("table", self.table), ("source", self.source), ("destination", self.destination)]
    }
}

extension Telemetry {
    /// Combines the status with the latest counters, for Prometheus.
    public func makePrometheusScrape(status: ClusterStatus, gateway: GatewayAPI.Status?)
        -> PrometheusScrape
    {
        PrometheusScrape(
            status: status,
            endpoints: gateway?.regions ?? [],
            backlogs: self.replication.summary.backlogs(now: self.cluster.loop.now),
            totals: self.usage.totals,
            resources: self.cluster.regionNames.flatMap {
                self.usage.tablesAndIndexes(in: $0) ?? []
            },
            silent: self.usage.unresponsiveNodes,
            scale: self.cluster.topology.tables.capacity,
            caches: self.caches.latest
        )
    }
}
