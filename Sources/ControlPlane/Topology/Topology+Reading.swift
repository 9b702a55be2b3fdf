import DNSFailover
public import Primitives
public import YAML

extension Topology {
    public static let keys = [
        "name", "regions", "replication-factor", "partitions-per-table", "durability", "stamps",
        "network", "replication", "clocks", "ports", "default-region", "control-plane-delay",
        "ttl-sweep", "item-collection-limit", "eventual-reads", "shard-age", "stream-retention",
        "stream-limit", "kinesis", "split-size", "split-read-units", "split-write-units",
        "split-after", "merge-after", "capacity", "backup-limit", "s3", "export-period", "dax",
        "global-endpoint", "time", "security", "hosts", "immediate", "any-region",
        "sqs", "sns", "reserved-concurrency", "ttl-region",
    ]

    /// Every key at every level, each once; the manual names them all.
    public static var documentedKeys: [String] {
        let ports = ParsedPortRanges.defaults(regionCount: 1, nodeCount: 1).ranges.map(\.key)
        let nested = TopologyReader.regionKeys + TopologyReader.networkKeys + DaxSettings.keys
        let all =
            Self.keys + nested + TopologyReader.replicationKeys + TopologyReader.clockKeys + ports
            + RoutingSettings.keys + SecuritySettings.keys
        return Set(all).sorted()
    }

    /// Reads a topology from the bytes of a YAML file.
    ///
    /// `path` is for messages. A file that does not name its cluster gets `defaultName`, or else
    /// the file's name.
    ///
    /// - Throws: all of the file's errors together.
    public init(
        yaml bytes: [UInt8],
        path: String,
        defaultName: String? = nil
    ) throws(TopologyError) {
        let root: YAMLNode?
        do throws(YAMLError) {
            root = try YAMLParser.parseDocument(in: bytes)
        } catch {
            throw TopologyError(diagnostics: [
                TopologyDiagnostic(
                    path: path,
                    line: error.line,
                    column: error.column,
                    message: error.message
                )
            ])
        }
        var reader = TopologyReader(
            path: path,
            defaultName: defaultName ?? Self.defaultName(path: path)
        )
        let topology = reader.readTopology(root ?? YAMLNode(line: 1, content: .mapping([])))
        guard let topology, reader.errors.isEmpty else {
            throw TopologyError(diagnostics: reader.sortedErrors)
        }
        self = topology
    }

    /// Returns the default cluster name: the file's name without its extension.
    static func defaultName(path: String) -> String {
        var name = path.split(separator: "/").last.map(String.init) ?? ""
        for ending in [".yaml", ".yml"] where name.lowercased().hasSuffix(ending) {
            name.removeLast(ending.count)
        }
        return name
    }
}

extension YAMLConfigReader {
    /// Reads the key `time`.
    public mutating func readTimeScale(_ node: YAMLNode?) -> TimeScale? {
        self.parseScalar(node, of: "time", allowed: TimeScale.allowed) { TimeScale($0) }
    }

    /// The errors in file order, with a final note if some were dropped.
    public var sortedErrors: [TopologyDiagnostic] {
        var sorted = self.errors.enumerated().sorted {
            ($0.element.line ?? 0, $0.offset) < ($1.element.line ?? 0, $1.offset)
        }.map(\.element)
        if self.hasMoreErrors {
            sorted.append(
                TopologyDiagnostic(path: self.path, message: "more errors follow; fix these first")
            )
        }
        return sorted
    }
}

extension TopologyReader {
    /// Reads the whole topology; nil if the file has errors.
    mutating func readTopology(_ root: YAMLNode) -> Topology? {
        guard let fields = self.readFields(root, of: "the file", at: "", known: Topology.keys)
        else { return nil }
        let name = self.readClusterName(fields["name"])
        self.commonDax = self.readDaxSettings(fields["dax"], overriding: nil)
        let errorsBefore = self.errors.count
        self.regions = self.readRegions(fields["regions"], line: root.line)
        self.hasAllRegions = self.errors.count == errorsBefore
        let factor = self.readReplicationFactor(fields["replication-factor"])
        let partitions = self.readInteger(
            fields["partitions-per-table"],
            of: "partitions-per-table",
            in: 1...TopologyLimits.partitionsPerTableMax
        )
        let durability = self.readDurability(fields["durability"])
        let timestamps = self.readEnum(
            fields["stamps"],
            of: "stamps",
            as: ConflictTimestampKind.self
        )
        self.readNetwork(fields["network"])
        let clocks = self.readClocks(fields["clocks"])
        let names = self.hasAllRegions ? self.regions.map(\.name) : nil
        let routing = self.readRoutingSettings(
            fields["global-endpoint"],
            overriding: nil,
            regions: names
        )
        let hosts = self.readHosts(fields["hosts"])
        let ports = self.readPorts(
            fields["ports"],
            line: root.line,
            isRouted: routing != nil,
            hasHosts: !hosts.isEmpty
        )
        let defaultRegion = self.readDefaultRegion(fields["default-region"])
        var topology = Topology(
            name: name,
            path: self.path,
            regions: [],
            nodes: [],
            replicationFactor: factor,
            fixedPartitionCount: partitions,
            durability: durability ?? .disk,
            // One host can lose power while the others keep relying on its acknowledgements.
            temporaryDurability: durability ?? (hosts.isEmpty ? .process : .disk),
            timestamps: timestamps ?? .hybrid,
            defaultRegion: defaultRegion,
            gatewayPort: UInt16(ports.basePort(for: "gateway")),
            controlPort: UInt16(ports.basePort(for: "control")),
            globalPort: UInt16(ports.basePort(for: "global")),
            dnsPort: UInt16(ports.basePort(for: "dns")),
            basePorts: ports.basePorts,
            zoneLatency: self.network.zoneLatency,
            regionLinks: self.network.links
        )
        topology.routing = routing
        topology.security = self.readSecuritySettings(fields["security"])
        self.checkHosts(fields["hosts"], with: topology.security)
        topology.tables = self.readTableSettings(fields)
        self.readCompatibilityFlags(fields, into: &topology)
        topology.replication = self.readReplicationDelay(fields["replication"]) ?? .awsTail
        guard self.errors.isEmpty else { return nil }
        topology.assignIDsAndPorts(self.regions, ports: ports, clocks: clocks, hosts: hosts)
        return topology
    }

    private mutating func readClusterName(_ node: YAMLNode?) -> String {
        let max = TopologyLimits.clusterNameBytesMax
        let allowed =
            "lower-case letters, digits and hyphens, beginning with a letter, at most \(max) bytes"
        guard let node else {
            let name = self.defaultName
            if !TopologyNameValidator.isValidName(name, bytesMax: max) {
                self.reportError(
                    line: 1,
                    "the file name \(Self.quoted(name)) is not a valid cluster name; set 'name:' "
                        + "using \(allowed)"
                )
            }
            return name
        }
        guard let text = self.readString(node, of: "name", allowed: allowed) else { return "" }
        if !TopologyNameValidator.isValidName(text, bytesMax: max) {
            self.reportError(line: node.line, "name is \(Self.quoted(text)); expected \(allowed)")
        }
        return text
    }

    private mutating func readDurability(_ node: YAMLNode?) -> Durability? {
        // The stored topologies of clusters and snapshots may have `memory`, which meant `process`.
        if node?.content == .scalar("memory") { return .process }
        return self.readEnum(node, of: "durability", as: Durability.self)
    }

    private mutating func readDefaultRegion(_ node: YAMLNode?) -> RegionID {
        let allowed = "a region of this file"
        guard let node, let text = self.readString(node, of: "default-region", allowed: allowed)
        else {
            return RegionID(0)
        }
        let index = self.regions.firstIndex { $0.name == text }
        guard let rank = index, rank <= Int(UInt8.max) else {
            guard self.hasAllRegions else { return RegionID(0) }
            let hint = self.suggestRegionOrNode(for: text)
            self.reportError(
                line: node.line,
                "default-region is \(Self.quoted(text)); expected \(allowed)\(hint)"
            )
            return RegionID(0)
        }
        return RegionID(UInt8(rank))
    }
}

extension Topology {
    /// Gives regions their ranks, nodes their ids, and both their ports, in the order of the file.
    fileprivate mutating func assignIDsAndPorts(
        _ drafts: [ParsedRegion],
        ports: ParsedPortRanges,
        clocks: [String: ClockSettings],
        hosts: [String: String]
    ) {
        for (rank, draft) in drafts.enumerated() {
            let region = RegionID(UInt8(rank))
            let firstNode = self.nodes.count
            for index in 0..<draft.nodeCount {
                let number = self.nodes.count
                let name = draft.nodeName(index)
                let nodePorts = self.basePorts.nodePorts(slot: number)
                self.nodes.append(
                    Node(
                        id: NodeID(UInt16(number)),
                        name: name,
                        region: region,
                        zone: draft.zone(ofNode: index),
                        clientPort: nodePorts.client,
                        peerPort: nodePorts.peer,
                        clock: clocks[name] ?? .exact,
                        host: hosts[name],
                        agentPort: nodePorts.agent
                    )
                )
            }
            self.regions.append(
                Region(
                    id: region,
                    name: draft.name,
                    zones: draft.zones,
                    nodes: (firstNode..<self.nodes.count).map { NodeID(UInt16($0)) },
                    port: UInt16(ports.basePort(for: "regions") + rank),
                    clock: clocks[draft.name] ?? .exact,
                    possibleZones: draft.namesZones ? draft.zones : ParsedRegion.zonesDefault,
                    dax: draft.dax
                )
            )
        }
    }
}

extension TopologyReader {
    fileprivate mutating func readTableSettings(_ fields: YAMLFields) -> ClusterTableSettings {
        var tables = ClusterTableSettings()
        let delay = self.readDuration(
            fields["control-plane-delay"],
            of: "control-plane-delay",
            max: TopologyLimits.controlPlaneDelayMax
        )
        let periods = TopologyLimits.expiryPeriods
        tables.timeoutOverrides[.expiry] = self.readDuration(
            fields,
            key: "ttl-sweep",
            in: periods,
            rangeText: "100ms to 86400s"
        )
        let bytes = self.readSize(
            fields,
            key: "item-collection-limit",
            in: TopologyLimits.collectionBytes
        )
        let reads = self.readEnum(
            fields["eventual-reads"],
            of: "eventual-reads",
            as: EventualReadPolicy.self
        )
        if let delay { tables.controlPlaneDelay = delay }
        tables.time = self.readTimeScale(fields["time"]) ?? .real
        if let bytes { tables.collectionBytesMax = bytes }
        if let reads { tables.eventualReads = reads }
        let expiring = self.readEnum(
            fields["ttl-region"],
            of: "ttl-region",
            as: ExpiringRegion.self
        )
        if let expiring { tables.expiringRegion = expiring }
        self.readStreamSettings(fields, into: &tables)
        let archived = self.readSize(fields, key: "backup-limit", in: TopologyLimits.streamBytes)
        if let archived { tables.backupLimit = archived }
        tables.s3Port = self.readLocalPort(fields["s3"], of: "s3")
        let span = self.readDuration(
            fields["export-period"],
            of: "export-period",
            max: tables.exportPeriod
        )
        if let span { tables.exportPeriod = span }
        if let capacity = self.readCapacity(fields["capacity"]) { tables.capacity = capacity.scale }
        tables.splits = self.readSplitLimits(fields, scale: tables.capacity ?? .real)
        return tables
    }

    mutating func readSize(_ fields: YAMLFields, key: String, in range: ClosedRange<UInt64>)
        -> UInt64?
    {
        let text = "\(range.lowerBound) to \(range.upperBound) bytes"
        return self.readQuantity(
            fields[key],
            of: key,
            kind: .size,
            in: range,
            rangeText: text,
            parse: UnitValueParser.parseSize
        )
    }

    private mutating func readStreamSettings(
        _ fields: YAMLFields,
        into tables: inout ClusterTableSettings
    ) {
        let (times, text) = (TopologyLimits.streamTimes, "100ms to 604800s")
        tables.timeoutOverrides[.shardAge] = self.readDuration(
            fields,
            key: "shard-age",
            in: times,
            rangeText: text
        )
        tables.timeoutOverrides[.streamRetention] = self.readDuration(
            fields,
            key: "stream-retention",
            in: times,
            rangeText: text
        )
        let bytes = self.readSize(fields, key: "stream-limit", in: TopologyLimits.streamBytes)
        if let bytes { tables.streamBytesMax = bytes }
        tables.kinesisPort = self.readLocalPort(fields["kinesis"], of: "kinesis")
        tables.sqsPort = self.readLocalPort(fields["sqs"], of: "sqs")
        tables.snsPort = self.readLocalPort(fields["sns"], of: "sns")
        tables.reservedConcurrency = self.readReservedConcurrency(fields["reserved-concurrency"])
    }

    private mutating func readLocalPort(_ node: YAMLNode?, of key: String) -> UInt16? {
        let allowed = "an address on this machine, such as http://localhost:4566"
        return self.parseScalar(node, of: key, allowed: allowed) { text in
            Self.parseLocalAddress(text).flatMap { $0.path.count <= 1 ? $0.port : nil }
        }
    }

    /// Splits an HTTP address on this machine into its port and its path, which may be empty.
    static func parseLocalAddress(_ text: String) -> (port: UInt16, path: Substring)? {
        let starts = ["http://localhost:", "http://127.0.0.1:"]
        guard let start = starts.first(where: { text.hasPrefix($0) }) else { return nil }
        let rest = text.dropFirst(start.count)
        guard let port = UInt16(rest.prefix { $0 != "/" }), port > 0 else { return nil }
        return (port, rest.drop { $0 != "/" })
    }
}
