import Primitives

/// Something that a topology says otherwise than the data were made with.
public struct CharterMismatch: Equatable, Sendable {
    /// As it stands in the file: `nodes of us-east-1`.
    public var key: String
    public var made: String
    public var asked: String
    /// The region that it is about; nil when it is about all.
    public var region: String?
}

extension Charter {
    /// What a topology would have to change about data that are there; every key at once.
    ///
    /// The order of regions and the names of nodes do not matter, and new regions are welcome.
    public func mismatches(with topology: Topology) -> [CharterMismatch] {
        var found: [CharterMismatch] = []
        if self.replicationFactor != topology.replicationFactor {
            found.append(
                CharterMismatch(
                    key: "replication-factor",
                    made: "\(self.replicationFactor)",
                    asked: "\(topology.replicationFactor)"
                )
            )
        }
        for region in self.regions where !region.isGone {
            guard let asked = topology.region(named: region.name) else {
                found.append(
                    CharterMismatch(
                        key: "regions",
                        made: region.name,
                        asked: "without it",
                        region: region.name
                    )
                )
                continue
            }
            let zones = self.zonesOfNodes(in: region.name)
            guard zones.sorted() != topology.zonesOfNodes(in: region.name).sorted() else {
                continue
            }
            let isCount = zones.count != asked.nodes.count
            found.append(
                CharterMismatch(
                    key: "\(isCount ? "nodes" : "zones") of \(region.name)",
                    made: isCount ? "\(zones.count)" : zones.distinct.joined(separator: " "),
                    asked: isCount ? "\(asked.nodes.count)" : asked.zones.joined(separator: " "),
                    region: region.name
                )
            )
        }
        return found
    }

    /// The same data with the topology's new regions; nil when there are no numbers left.
    public func admitting(_ topology: Topology) -> Charter? {
        var charter = self
        charter.found(topology.regions.filter { self.rank(of: $0.name) == nil }, of: topology)
        return charter.isWithinLimits ? charter : nil
    }

    /// The zone of each node that stays in a region.
    func zonesOfNodes(in region: String) -> [String] {
        self.nodes(of: region).filter(\.stays).map(self.zone)
    }
}

extension Topology {
    /// The zone of each node of a region.
    public func zonesOfNodes(in region: String) -> [String] {
        self.region(named: region)?.nodes.map { self.node($0).zone } ?? []
    }

    /// The cluster as it is: the charter's regions and nodes, with all else as this file says.
    ///
    /// What is gone has its places all the same, without ports and links, so that ranks and ids
    /// stay positions. A region that the file lacks is leaving; its links have no delay.
    public func numbered(by charter: Charter) -> Topology {
        var numbered = self
        let known = charter.regionNames.map { self.region(named: $0) }
        numbered.nodes = zip(charter.nodes, charter.nodeNames).enumerated().map { id, entry in
            let (node, name) = entry
            let port = { (first: UInt16) in
                node.isGone ? 0 : UInt16(clamping: Int(first) + node.slot)
            }
            return Node(
                id: NodeID(UInt16(id)),
                name: name,
                region: RegionID(UInt8(node.rank)),
                zone: charter.zone(of: node),
                clientPort: port(self.firstPorts.clients),
                peerPort: port(self.firstPorts.peers),
                clock: self.node(named: name)?.clock ?? known[node.rank]?.clock ?? .exact,
                host: self.node(named: name)?.host,
                agentPort: port(self.firstPorts.agents)
            )
        }
        numbered.regions = charter.regionNames.enumerated().map { rank, name in
            let region = charter.regions[rank]
            let nodes = numbered.presentNodes.filter { Int($0.region.rank) == rank }
            return Region(
                id: RegionID(UInt8(rank)),
                name: name,
                zones: nodes.map(\.zone).distinct,
                nodes: nodes.map(\.id),
                port: region.isGone
                    ? 0 : UInt16(clamping: Int(self.firstPorts.regions) + region.slot),
                clock: known[rank]?.clock ?? .exact,
                possibleZones: known[rank]?.possibleZones ?? [],
                dax: region.isGone ? nil : known[rank]?.dax
            )
        }
        numbered.regionLinks = known.map { source in
            known.map { target in
                guard let source, let target else { return .instant }
                return self.linkSettings(from: source.id, to: target.id)
            }
        }
        let home = numbered.region(named: self.region(self.defaultRegion).name)
        numbered.defaultRegion = (home ?? numbered.presentRegions.first)?.id ?? RegionID(0)
        return numbered
    }
}

extension [String] {
    /// Each once, in the order in which they first come.
    var distinct: [String] {
        var seen: Set<String> = []
        return self.filter { seen.insert($0).inserted }
    }
}
