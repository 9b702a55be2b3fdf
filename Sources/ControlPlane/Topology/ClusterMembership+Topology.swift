import Primitives

/// A topology setting that differs from the one with which the data was created.
public struct MembershipMismatch: Equatable, Sendable {
    /// The setting's name, such as `nodes of us-east-1`.
    public var key: String
    public var stored: String
    public var requested: String
    /// The affected region; nil for the whole cluster.
    public var region: String?
}

extension ClusterMembership {
    /// Returns all of a topology's differences from the existing data.
    ///
    /// The order of regions, node names and new regions do not count.
    public func mismatches(with topology: Topology) -> [MembershipMismatch] {
        var found: [MembershipMismatch] = []
        if self.replicationFactor != topology.replicationFactor {
            found.append(
                MembershipMismatch(
                    key: "replication-factor",
                    stored: "\(self.replicationFactor)",
                    requested: "\(topology.replicationFactor)"
                )
            )
        }
        for region in self.regions where !region.isGone {
            guard let requested = topology.region(named: region.name) else {
                found.append(
                    MembershipMismatch(
                        key: "regions",
                        stored: region.name,
                        requested: "without it",
                        region: region.name
                    )
                )
                continue
            }
            let zones = self.zonesOfNodes(in: region.name)
            guard zones.sorted() != topology.zonesOfNodes(in: region.name).sorted() else {
                continue
            }
            let isCount = zones.count != requested.nodes.count
            found.append(
                MembershipMismatch(
                    key: "\(isCount ? "nodes" : "zones") of \(region.name)",
                    stored: isCount ? "\(zones.count)" : zones.distinct.joined(separator: " "),
                    requested: isCount
                        ? "\(requested.nodes.count)" : requested.zones.joined(separator: " "),
                    region: region.name
                )
            )
        }
        return found
    }

    /// Returns this membership with the topology's new regions; nil if ids have run out.
    public func addingRegions(of topology: Topology) -> ClusterMembership? {
        var membership = self
        membership.addRegions(
            topology.regions.filter { self.regionIndex(named: $0.name) == nil },
            of: topology
        )
        return membership.isWithinLimits ? membership : nil
    }

    /// Returns the replicas of each partition in a region, once the changes in flight are complete.
    public func replicaCount(in region: String) -> Int {
        min(self.replicationFactor, self.nodes(of: region).count(where: \.stays))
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

    /// Returns this topology with the membership's regions, nodes and ids.
    ///
    /// Removed members keep their entries, without ports or links, so ranks and ids remain indexes.
    /// A region that the file lacks is leaving, and its links have no delay.
    public func withMembership(_ membership: ClusterMembership) -> Topology {
        var numbered = self
        let known = membership.regionNames.map { self.region(named: $0) }
        numbered.nodes = zip(membership.nodes, membership.nodeNames).enumerated().map { id, entry in
            let (node, name) = entry
            let ports = self.basePorts.nodePorts(slot: node.slot)
            return Node(
                id: NodeID(UInt16(id)),
                name: name,
                region: RegionID(UInt8(node.rank)),
                zone: membership.zone(of: node),
                clientPort: node.isGone ? 0 : ports.client,
                peerPort: node.isGone ? 0 : ports.peer,
                clock: self.node(named: name)?.clock ?? known[node.rank]?.clock ?? .exact,
                host: self.node(named: name)?.host,
                agentPort: node.isGone ? 0 : ports.agent
            )
        }
        numbered.regions = membership.regionNames.enumerated().map { rank, name in
            let region = membership.regions[rank]
            let nodes = numbered.presentNodes.filter { Int($0.region.rank) == rank }
            return Region(
                id: RegionID(UInt8(rank)),
                name: name,
                zones: nodes.map(\.zone).distinct,
                nodes: nodes.map(\.id),
                port: region.isGone
                    ? 0 : UInt16(clamping: Int(self.basePorts.regions) + region.slot),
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
    /// The elements without duplicates, in order of first occurrence.
    var distinct: [String] {
        var seen: Set<String> = []
        return self.filter { seen.insert($0).inserted }
    }
}
