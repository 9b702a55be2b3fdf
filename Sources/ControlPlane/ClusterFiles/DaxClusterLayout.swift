public import ControlAPI
public import JSON
import Primitives
public import Topology

/// A DAX cluster as it should be: its nodes, their ports and their settings.
public struct DaxClusterLayout: Equatable, Sendable {
    /// The source of the cluster's definition.
    public enum DefinitionSource: String, Sendable { case topology, api }

    public struct Node: Equatable, Sendable {
        public var name: String
        public var region: String
        public var index: Int
        public var zone: String
        public var port: UInt16
    }

    public let name: String
    public let region: String
    public let origin: DefinitionSource
    /// The discovery port, on which every node listens so that it survives any node's failure.
    public let port: UInt16
    /// The gateway's port of its region.
    public let database: UInt16
    public let settings: DaxSettings
    public let nodes: [Node]

    public init(
        _ name: String,
        in region: String,
        from origin: DefinitionSource,
        ports: (discovery: UInt16, database: UInt16),
        _ settings: DaxSettings,
        nodes: [(place: Int, zone: String)]
    ) {
        (self.name, self.region, self.origin) = (name, region, origin)
        (self.port, self.database, self.settings) = (ports.discovery, ports.database, settings)
        self.nodes = nodes.map { place, zone in
            Node(
                name: DaxSettings.nodeName(region: region, cluster: name, index: place),
                region: region,
                index: place,
                zone: zone,
                port: UInt16(clamping: Int(ports.discovery) + 1 + place)
            )
        }
    }

    /// The clusters of a topology; their nodes go to the zones of their region in turn.
    public static func declaredClusters(in topology: Topology, ports: ClusterPorts)
        -> [DaxClusterLayout]
    {
        topology.presentRegions.compactMap { region in
            guard let settings = region.dax, !region.zones.isEmpty else { return nil }
            let rank = Int(region.id.rank)
            return DaxClusterLayout(
                DaxSettings.clusterName,
                in: region.name,
                from: .topology,
                ports: (ports.dax[rank], ports.regions[rank]),
                settings,
                nodes: (0..<settings.nodeCount).map { ($0, region.zones[$0 % region.zones.count]) }
            )
        }
    }

    /// The name that selects all of the cluster's nodes: `us-east-1-dax`.
    public var label: String { DaxSettings.qualifiedName(region: self.region, cluster: self.name) }

    /// Every port with what it is for.
    public var ports: [(port: UInt16, purpose: String)] {
        [(self.port, "DAX cluster \(self.label)")]
            + self.nodes.map { ($0.port, "node \($0.name)") }
    }

    /// The cluster before any of its nodes has started.
    public var status: DaxClusterStatus {
        DaxClusterStatus {
            ($0.name, $0.region, $0.origin) = (self.name, self.region, self.origin.rawValue)
            ($0.port, $0.bytesMax) = (self.port, self.settings.bytesMax)
            ($0.url, $0.endpoint) = (
                "dax://127.0.0.1:\(self.port)", "http://127.0.0.1:\(self.port)"
            )
            $0.itemLifetimeNs = self.settings.itemLifetime
            $0.pageLifetimeNs = self.settings.pageLifetime
            $0.nodes = self.nodes.map(\.status)
        }
    }

    /// For `atoll topology show`: the status without the members that describe processes.
    public var json: JSONValue {
        var json = JSONValue(encoding: self.status)
        (json["primary"], json["nodes"]) = (nil, .array(self.nodes.map(\.json)))
        return json
    }

    /// Returns the configuration for `atoll dax-node`.
    public func nodeConfiguration(lists: String, isClosedInside: Bool) -> JSONValue {
        [
            "cluster": .string(self.name), "region": .string(self.region),
            "port": .integer(self.port), "database": .integer(self.database),
            "nodes": .array(self.nodes.map(\.json)),
            "itemLifetimeNs": .integer(self.settings.itemLifetime),
            "pageLifetimeNs": .integer(self.settings.pageLifetime),
            "bytesMax": .integer(self.settings.bytesMax), "lists": .string(lists),
            "isClosedInside": .bool(isClosedInside),
        ]
    }
}

extension DaxClusterLayout.Node {
    public var status: DaxClusterStatus.Node {
        .init {
            ($0.place, $0.name, $0.zone, $0.port) = (self.index, self.name, self.zone, self.port)
        }
    }

    var json: JSONValue {
        [
            "place": .integer(self.index), "name": .string(self.name), "zone": .string(self.zone),
            "port": .integer(self.port),
        ]
    }
}
