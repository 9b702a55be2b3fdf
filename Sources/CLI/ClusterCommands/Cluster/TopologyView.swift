import ClusterFiles
import ClusterReports
import CommandKit
import DNSFailover
public import JSON
import Primitives
public import Topology

extension Topology {
    /// The topology as text: a summary, nodes, round trips, and impaired or asymmetric links.
    public var table: String {
        var text = "\(self.name)  (\(self.path))\n"
        text += "  replication factor \(self.replicationFactor), "
        text += "\(DisplayFormat.pluralize(self.partitionsPerNewTable, "partition")) per table, "
        text += "durability \(self.durability.rawValue), timestamps \(self.timestamps.rawValue)\n"
        text += "  gateway http://127.0.0.1:\(self.gatewayPort), control port \(self.controlPort), "
        text += "default region \(self.region(self.defaultRegion).name)\n"
        for line in self.modeLines { text += "  \(line)\n" }
        if !self.replication.isNone {
            text +=
                "  added replication lag: "
                + "\(UnitValueParser.format(nanoseconds: self.replication.delay)) to "
            text += "\(UnitValueParser.format(nanoseconds: self.replication.longest))\n"
        }
        if self.tables.time.factor != 1 {
            text += "  long timeouts run at \(self.tables.time.text)\n"
        }
        if !self.security.isOff { text += "  security: \(self.security.text)\n" }
        if let routing = self.routing {
            text += "  global endpoint http://127.0.0.1:\(self.globalPort), DNS server on port "
            text += "\(self.dnsPort)\n    \(routing.text)\n"
        }
        text += "\n" + self.regionTable + "\n" + self.nodeTable
        text += self.daxTable
        if self.regions.count > 1 { text += "\n" + self.roundTripTable }
        text += self.linkTable
        return text
    }

    private var regionTable: String {
        let hasSmallRegions = self.regions.contains { $0.nodes.count < self.replicationFactor }
        let headings = ["rank", "region", "endpoint", "nodes", "zones"]
        var table = ReportTable(
            indent: 2,
            headings: headings + (hasSmallRegions ? ["replicas"] : [])
        )
        for region in self.regions {
            let cells: [TableCell] = [
                .number("\(region.id.rank)"), .plain(region.name),
                .plain("http://127.0.0.1:\(region.port)"), .number("\(region.nodes.count)"),
                .plain(region.zones.joined(separator: " ")),
            ]
            let replicas = TableCell.number("\(self.replicaCount(in: region))")
            table.addRow(cells + (hasSmallRegions ? [replicas] : []))
        }
        return table.rendered(.plain)
    }

    private var daxPlans: [DaxClusterLayout] {
        ClusterPorts(self, offset: 0).map { DaxClusterLayout.declaredClusters(in: self, ports: $0) }
            ?? []
    }

    private var daxTable: String {
        let plans = self.daxPlans
        guard !plans.isEmpty else { return "" }
        return "\n" + DaxStatusView(clusters: plans.map(\.status), style: .plain).endpoints
            + plans.map { "  \($0.label): \($0.settings.text)\n" }.joined()
    }

    private var nodeTable: String {
        let hasClocks = self.nodes.contains { $0.clock != .exact }
        let headings =
            ["node", "zone", "client", "peer", "ring share"]
            + (self.hasHosts ? ["agent", "host"] : [])
        var table = ReportTable(indent: 2, headings: headings + (hasClocks ? ["clock"] : []))
        for region in self.regions {
            for (node, share) in self.hashRingShares(in: region) {
                let tenths = (share + 500) / 1_000
                let cells: [TableCell] = [
                    .plain(node.name), .plain(node.zone), .number("\(node.clientPort)"),
                    .number("\(node.peerPort)"), .number("\(tenths / 10).\(tenths % 10)%"),
                ]
                let far: [TableCell]? = node.host.map {
                    [.number("\(node.agentPort)"), .plain($0)]
                }
                table.addRow(
                    cells + (far ?? [])
                        + (hasClocks ? [.plain(Self.formatClockSkew(node.clock))] : [])
                )
            }
        }
        return table.rendered(.plain)
    }

    private static func formatClockSkew(_ clock: ClockSettings) -> String {
        var parts: [String] = []
        if clock.offsetNanoseconds != 0 {
            parts.append(UnitValueParser.format(signedNanoseconds: clock.offsetNanoseconds))
        }
        if clock.driftPPM != 0 {
            parts.append("\(clock.driftPPM > 0 ? "+" : "")\(clock.driftPPM)ppm")
        }
        return parts.isEmpty ? "exact" : parts.joined(separator: " ")
    }

    private var roundTripTable: String {
        var table = ReportTable(indent: 2, headings: [""] + self.regions.map(\.name))
        for source in self.regions {
            let cells = self.regions.map { target -> TableCell in
                let trip = self.roundTripTime(from: source.id, to: target.id)
                return .number(
                    source.id == target.id ? "·" : UnitValueParser.formatMilliseconds(trip)
                )
            }
            table.addRow([.plain(source.name)] + cells)
        }
        return "  configured round-trip times, ms\n" + table.rendered(.plain)
    }

    /// The impaired or asymmetric links and the latency between zones; may be empty.
    private var linkTable: String {
        let headings = ["from", "to", "one way", "jitter", "loss", "bandwidth"]
        var table = ReportTable(indent: 2, headings: headings)
        var isEmpty = true
        for source in self.regions {
            for target in self.regions where source.id != target.id {
                let link = self.linkSettings(from: source.id, to: target.id)
                let back = self.linkSettings(from: target.id, to: source.id)
                guard link != LinkSettings(latency: link.latency) || link.latency != back.latency
                else { continue }
                isEmpty = false
                let metrics = [
                    UnitValueParser.format(nanoseconds: link.latency),
                    UnitValueParser.format(nanoseconds: link.jitter),
                    UnitValueParser.format(partsPerMillion: link.lossPerMillion),
                    link.bandwidth.map { UnitValueParser.format(bandwidth: $0) } ?? "unlimited",
                ]
                table.addRow(
                    [.plain(source.name), .plain(target.name)] + metrics.map { .number($0) }
                )
            }
        }
        var text = ""
        if self.zoneLatency > 0 {
            let delay = UnitValueParser.format(nanoseconds: self.zoneLatency)
            text += "\n  one-way latency between zones of a region: \(delay)\n"
        }
        return isEmpty ? text : text + "\n" + table.rendered(.plain)
    }
}

extension Topology {
    /// The topology for programs.
    ///
    /// Durations are in nanoseconds, bandwidths in bytes a second, losses in parts per million.
    public var json: JSONValue {
        let links = self.regions.flatMap { source in
            self.regions.filter { $0.id != source.id }.map { self.encodeLink(from: source, to: $0) }
        }
        return [
            "name": .string(self.name),
            "path": .string(self.path),
            "replicationFactor": .integer(self.replicationFactor),
            "partitionsPerTable": .integer(self.partitionsPerNewTable),
            "immediate": .bool(self.tables.isImmediate), "anyRegion": .bool(self.servesAnyRegion),
            "durability": .string(self.durability.rawValue),
            "stamps": .string(self.timestamps.rawValue),
            "defaultRegion": .string(self.region(self.defaultRegion).name),
            "gatewayPort": .integer(self.gatewayPort),
            "controlPort": .integer(self.controlPort),
            "zoneLatencyNs": .integer(self.zoneLatency),
            "replicationDelayNs": .integer(self.replication.delay),
            "replicationJitterNs": .integer(self.replication.jitter),
            "replicationTailNs": .integer(self.replication.tail),
            "controlPlaneDelayNs": .integer(self.tables.controlPlaneDelay),
            "capacity": .string(self.tables.capacity?.text ?? "off"),
            "time": .string(self.tables.time.text),
            "ttlSweepNs": .integer(self.tables.expiryPeriod),
            "ttlRegion": .string(self.tables.expiringRegion.rawValue),
            "itemCollectionLimit": .integer(self.tables.collectionBytesMax),
            "eventualReads": .string(self.tables.eventualReads.rawValue),
            "shardAgeNs": .integer(self.tables.shardAge),
            "streamRetentionNs": .integer(self.tables.streamRetention),
            "streamLimit": .integer(self.tables.streamBytesMax),
            "splitSize": .integer(self.tables.splits.bytes),
            "splitReadUnits": .integer(self.tables.splits.readUnits),
            "splitWriteUnits": .integer(self.tables.splits.writeUnits),
            "splitAfterNs": .integer(self.tables.splits.splitAfter),
            "mergeAfterNs": .integer(self.tables.splits.mergeAfter),
            "kinesisPort": self.tables.kinesisPort.map { .integer($0) } ?? .null,
            "sqsPort": self.tables.sqsPort.map { .integer($0) } ?? .null,
            "snsPort": self.tables.snsPort.map { .integer($0) } ?? .null,
            "reservedConcurrency": .object(
                self.tables.reservedConcurrency.sorted { $0.key < $1.key }
                    .map { .init($0.key, .integer($0.value)) }
            ),
            "backupLimit": .integer(self.tables.backupLimit),
            "exportPeriodNs": .integer(self.tables.exportPeriod),
            "s3Port": self.tables.s3Port.map { .integer($0) } ?? .null,
            "globalEndpoint": self.routing.map(self.encodeRouting) ?? .null,
            "regions": .array(self.regions.map(self.encodeRegion)),
            "links": .array(links),
            "dax": .array(self.daxPlans.map(\.json)),
        ]
    }

    private func encodeRouting(_ routing: RoutingSettings) -> JSONValue {
        let weights = self.regions.map { region -> JSONValue in
            ["region": .string(region.name), "weight": .integer(routing.weight(of: region.name))]
        }
        return [
            "proxyPort": .integer(self.globalPort), "dnsPort": .integer(self.dnsPort),
            "policy": .string(routing.policy.rawValue), "intervalNs": .integer(routing.interval),
            "timeoutNs": .integer(routing.timeout), "threshold": .integer(routing.threshold),
            "table": routing.table.map { .string($0) } ?? .null,
            "ttlNs": .integer(routing.timeToLive),
            "negativeTtlNs": .integer(routing.negativeTimeToLive),
            "order": .array(routing.order.map { .string($0) }), "weights": .array(weights),
        ]
    }

    private func encodeRegion(_ region: Region) -> JSONValue {
        let nodes = self.hashRingShares(in: region).map { node, share -> JSONValue in
            [
                "id": .integer(node.id.index), "name": .string(node.name),
                "zone": .string(node.zone), "clientPort": .integer(node.clientPort),
                "peerPort": .integer(node.peerPort), "ringSharePPM": .integer(share),
                "clockOffsetNs": .integer(node.clock.offsetNanoseconds),
                "clockDriftPPM": .integer(node.clock.driftPPM),
                "host": node.host.map { .string($0) } ?? .null,
                "agentPort": node.host == nil ? .null : .integer(node.agentPort),
            ]
        }
        return [
            "name": .string(region.name), "rank": .integer(region.id.rank),
            "port": .integer(region.port), "zones": .array(region.zones.map { .string($0) }),
            "replicas": .integer(self.replicaCount(in: region)), "nodes": .array(nodes),
        ]
    }

    private func encodeLink(from source: Region, to target: Region) -> JSONValue {
        let link = self.linkSettings(from: source.id, to: target.id)
        return [
            "from": .string(source.name), "to": .string(target.name),
            "latencyNs": .integer(link.latency),
            "roundTripNs": .integer(self.roundTripTime(from: source.id, to: target.id)),
            "jitterNs": .integer(link.jitter), "lossPPM": .integer(link.lossPerMillion),
            "bandwidthBytes": link.bandwidth.map { .integer($0) } ?? .null,
        ]
    }
}
