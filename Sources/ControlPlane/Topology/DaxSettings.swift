public import Primitives
public import YAML

/// The topology's settings for a region's DAX cluster.
public struct DaxSettings: Equatable, Sendable {
    public var nodeCount = 3
    /// Zero keeps items until they are evicted or written.
    public var itemLifetime: Nanoseconds = .seconds(300)
    /// The TTL of Query and Scan responses; zero disables their caching.
    public var pageLifetime: Nanoseconds = .seconds(300)
    /// The memory limit for one node's entries.
    public var bytesMax: UInt64 = 64_000_000

    /// The name of every DAX cluster that a topology declares.
    public static let clusterName = "cache"
    /// The discovery port plus one port for each possible node.
    public static let portsPerCluster = 1 + TopologyLimits.daxNodesMax
    static let keys = ["nodes", "item-ttl", "query-ttl", "memory"]

    public init() {}

    /// `us-east-1-dax` for the topology's cluster, `us-east-1-dax-NAME` for another.
    public static func qualifiedName(region: String, cluster: String = Self.clusterName) -> String {
        region + "-dax" + (cluster == Self.clusterName ? "" : "-" + cluster)
    }

    /// `us-east-1-dax-a`.
    public static func nodeName(
        region: String,
        cluster: String = Self.clusterName,
        index: Int
    ) -> String {
        let letter = Character(Unicode.Scalar(UInt8(ascii: "a") + UInt8(index)))
        return Self.qualifiedName(region: region, cluster: cluster) + "-\(letter)"
    }

    /// `3 nodes, item-ttl 300s, query-ttl 300s, memory 64MB`.
    public var text: String {
        let isRound = self.bytesMax.isMultiple(of: 1_000_000)
        return "\(self.nodeCount) \(self.nodeCount == 1 ? "node" : "nodes"), "
            + "item-ttl \(UnitValueParser.format(nanoseconds: self.itemLifetime)), "
            + "query-ttl \(UnitValueParser.format(nanoseconds: self.pageLifetime)), "
            + "memory \(isRound ? "\(self.bytesMax / 1_000_000)MB" : "\(self.bytesMax)B")"
    }
}

extension Topology {
    /// Returns the index of a region's DAX port range, whether or not it has a cluster.
    public func daxPortRangeIndex(of region: Region) -> Int {
        Int(region.port) - Int(self.basePorts.regions)
    }

    /// Returns the first port of a DAX range, which may exceed 65535.
    public func daxPort(slot: Int) -> Int {
        Int(self.basePorts.dax) + slot * DaxSettings.portsPerCluster
    }
}

extension YAMLConfigReader {
    /// Reads the key `dax`: `on`, `off`, or a mapping that overrides `base`.
    public mutating func readDaxSettings(_ node: YAMLNode?, overriding base: DaxSettings?)
        -> DaxSettings?
    {
        guard let node else { return base }
        var settings = base ?? DaxSettings()
        guard case .mapping = node.content else {
            if node.content == .scalar("on") { return settings }
            if node.content != .scalar("off") {
                let allowed = "on, off, or a mapping such as {nodes: 3}"
                self.reportError(
                    line: node.line,
                    "dax is \(Self.describeNode(node)); expected \(allowed)"
                )
            }
            return nil
        }
        guard let fields = self.readFields(node, of: "dax", known: DaxSettings.keys) else {
            return nil
        }
        let counts = 1...TopologyLimits.daxNodesMax
        if let count = self.readInteger(fields["nodes"], of: "nodes of dax", in: counts) {
            settings.nodeCount = count
        }
        let (times, text) = (0...TopologyLimits.daxLifetimeMax, "0s to 8760h")
        settings.itemLifetime =
            self.readDuration(fields, key: "item-ttl", in: times, rangeText: text)
            ?? settings.itemLifetime
        settings.pageLifetime =
            self.readDuration(fields, key: "query-ttl", in: times, rangeText: text)
            ?? settings.pageLifetime
        let bytes = self.readQuantity(
            fields["memory"],
            of: "memory",
            kind: .size,
            in: TopologyLimits.daxBytes,
            rangeText: "1MB to 64GB",
            parse: UnitValueParser.parseSize
        )
        if let bytes { settings.bytesMax = bytes }
        return settings
    }
}
