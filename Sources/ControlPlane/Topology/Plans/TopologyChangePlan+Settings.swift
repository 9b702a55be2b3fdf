import DNSFailover
import Primitives

/// Compares the links, clocks and settings of two topologies.
extension TopologyChangePlan {
    mutating func compareSettings(_ running: Topology, with requested: Topology) {
        let regions = requested.regions.map(\.name).filter { running.region(named: $0) != nil }
        for (index, one) in regions.enumerated() {
            for other in regions[(index + 1)...] {
                self.compareLinks(between: one, and: other, running: running, desired: requested)
            }
        }
        let (now, desired) = (
            running.withMembership(self.membership), requested.withMembership(self.membership)
        )
        for region in regions { self.compareClocks(of: region, current: now, desired: desired) }
        for region in regions {
            let (now, desired) = (
                running.describeDaxSettings(of: region), requested.describeDaxSettings(of: region)
            )
            guard now != desired else { continue }
            self.differences.append(
                Difference(subject: "dax of \(region)", current: now, desired: desired)
            )
        }
        var fixed: [String] = []
        for (now, desired) in zip(running.settings, requested.settings)
        where now.text != desired.text {
            self.differences.append(
                Difference(
                    subject: now.key,
                    current: now.text,
                    desired: desired.text,
                    steps: now.note
                )
            )
            if !now.isLive { fixed.append(now.key) }
        }
        guard !fixed.isEmpty else { return }
        self.reject(
            "\(fixed.joined(separator: ", ")) cannot change while the cluster runs",
            hint: "Restart to apply the whole file; the data is kept: atoll down; atoll up FILE"
        )
    }

    /// Records link differences, combining both directions if they are equal.
    private mutating func compareLinks(
        between one: String,
        and other: String,
        running: Topology,
        desired requested: Topology
    ) {
        var directions = [(one, other), (other, one)].map { from, to in
            Difference(
                subject: "link \(from) → \(to)",
                current: running.describeLink(from: from, to: to),
                desired: requested.describeLink(from: from, to: to)
            )
        }
        if directions[0].current == directions[1].current,
            directions[0].desired == directions[1].desired
        {
            directions.removeLast()
            directions[0].subject = "link \(one) ⇄ \(other)"
        }
        self.differences += directions.filter { $0.current != $0.desired }
    }

    /// Records clock differences, combining a region's nodes if they are equal.
    private mutating func compareClocks(of region: String, current now: Topology, desired: Topology)
    {
        var clocks = (now.region(named: region)?.nodes ?? []).map { id in
            Difference(
                subject: "clock of \(now.node(id).name)",
                current: now.node(id).clock.text,
                desired: desired.node(id).clock.text
            )
        }
        if let first = clocks.first,
            clocks.allSatisfy({ $0.current == first.current && $0.desired == first.desired })
        {
            clocks = [
                Difference(
                    subject: "clock of \(region)",
                    current: first.current,
                    desired: first.desired
                )
            ]
        }
        self.differences += clocks.filter { $0.current != $0.desired }
    }
}

extension Topology {
    /// One key of the file with its value.
    fileprivate struct ConfigFileSetting {
        var key: String
        var text: String
        /// Whether the setting can change while the cluster runs.
        var isLive = true
        var note = ""
    }

    /// All settings except regions, nodes, inter-region links and clocks.
    fileprivate var settings: [ConfigFileSetting] {
        let (tables, time) = (self.tables, UnitValueParser.format(nanoseconds:))
        let ports =
            [
                self.gatewayPort, self.basePorts.regions, self.controlPort,
                self.basePorts.clients,
                self.basePorts.peers, self.basePorts.dax,
            ] + (self.routing == nil ? [] : [self.globalPort, self.dnsPort])
        let limits = tables.reservedConcurrency.map { "\($0): \($1)" }.sorted()
            .joined(separator: ", ")
        let partitions = tables.isImmediate ? 1 : self.fixedPartitionCount
        let live: [ConfigFileSetting] = [
            ConfigFileSetting(key: "link between zones", text: time(self.zoneLatency)),
            ConfigFileSetting(key: "replication", text: self.replication.text),
            ConfigFileSetting(key: "default-region", text: self.region(self.defaultRegion).name),
            ConfigFileSetting(
                key: "partitions-per-table",
                text: partitions.map { "\($0)" } ?? "automatic",
                note: "applies to new tables"
            ),
            ConfigFileSetting(key: "control-plane-delay", text: time(tables.controlPlaneDelay)),
            ConfigFileSetting(key: "immediate", text: "\(tables.isImmediate)"),
            ConfigFileSetting(key: "capacity", text: tables.capacity?.text ?? "off"),
            ConfigFileSetting(key: "time", text: tables.time.text),
            ConfigFileSetting(key: "ttl-sweep", text: time(tables.expiryPeriod)),
            ConfigFileSetting(key: "ttl-region", text: tables.expiringRegion.rawValue),
            ConfigFileSetting(key: "eventual-reads", text: tables.eventualReads.rawValue),
            ConfigFileSetting(key: "shard-age", text: time(tables.shardAge)),
            ConfigFileSetting(key: "stream-retention", text: time(tables.streamRetention)),
            ConfigFileSetting(key: "stream-limit", text: "\(tables.streamBytesMax)"),
            ConfigFileSetting(key: "backup-limit", text: "\(tables.backupLimit)"),
            ConfigFileSetting(
                key: "s3",
                text: tables.s3Port.map { "http://localhost:\($0)" } ?? "none"
            ),
            ConfigFileSetting(
                key: "sqs",
                text: tables.sqsPort.map { "http://localhost:\($0)" } ?? "none"
            ),
            ConfigFileSetting(
                key: "sns",
                text: tables.snsPort.map { "http://localhost:\($0)" } ?? "none"
            ),
            ConfigFileSetting(key: "reserved-concurrency", text: limits.isEmpty ? "none" : limits),
            ConfigFileSetting(key: "export-period", text: time(tables.exportPeriod)),
            ConfigFileSetting(key: "routing", text: self.routing?.text ?? "none"),
            ConfigFileSetting(key: "split-size", text: String(tables.splits.bytes)),
            ConfigFileSetting(key: "split-read-units", text: String(tables.splits.readUnits)),
            ConfigFileSetting(key: "split-write-units", text: String(tables.splits.writeUnits)),
            ConfigFileSetting(key: "split-after", text: time(tables.splits.splitAfter)),
            ConfigFileSetting(key: "merge-after", text: time(tables.splits.mergeAfter)),
        ]
        let fixed: [(key: String, text: String)] = [
            ("item-collection-limit", "\(tables.collectionBytesMax)"),
            ("kinesis", tables.kinesisPort.map { "http://localhost:\($0)" } ?? "none"),
            ("global-endpoint", self.routing == nil ? "off" : "on"),
            ("any-region", "\(self.servesAnyRegion)"),
            ("security", self.security.text),
            ("durability", self.durability.rawValue),
            ("stamps", self.timestamps.rawValue),
            ("ports", ports.map { "\($0)" }.joined(separator: " ")),
        ]
        return live + fixed.map { ConfigFileSetting(key: $0.key, text: $0.text, isLive: false) }
    }

    fileprivate func describeDaxSettings(of region: String) -> String {
        self.region(named: region)?.dax?.text ?? "off"
    }

    /// `35ms, jitter 2ms, loss 1%`.
    fileprivate func describeLink(from source: String, to target: String) -> String {
        guard let source = self.region(named: source), let target = self.region(named: target)
        else { return "–" }
        let link = self.linkSettings(from: source.id, to: target.id)
        var parts = [UnitValueParser.format(nanoseconds: link.latency)]
        if link.jitter > 0 {
            parts.append("jitter " + UnitValueParser.format(nanoseconds: link.jitter))
        }
        if link.lossPerMillion > 0 {
            parts.append("loss " + UnitValueParser.format(partsPerMillion: link.lossPerMillion))
        }
        if let bandwidth = link.bandwidth {
            parts.append(UnitValueParser.format(bandwidth: bandwidth))
        }
        return parts.joined(separator: ", ")
    }
}

extension ClockSettings {
    /// `+120ms, 40ppm`.
    fileprivate var text: String {
        var parts: [String] = []
        if self.offsetNanoseconds != 0 {
            parts.append(UnitValueParser.format(signedNanoseconds: self.offsetNanoseconds))
        }
        if self.driftPPM != 0 { parts.append("\(self.driftPPM)ppm") }
        return parts.isEmpty ? "exact" : parts.joined(separator: ", ")
    }
}
