/// Membership changes, which ``TopologyChangePlan`` validates.
extension ClusterMembership {
    /// Creates the membership of a new cluster, with ids in the order of the file.
    public init(bootstrapping topology: Topology, cluster: String) {
        self.init(cluster: cluster, replicationFactor: topology.replicationFactor, version: 0)
        self.addRegions(topology.regions, of: topology)
    }

    /// Whether all ranks and node ids fit their stored representation.
    var isWithinLimits: Bool {
        self.regions.count <= TopologyLimits.ranksMax
            && self.nodes.count <= TopologyLimits.nodeIDsMax
    }

    /// Whether a node or a region is joining or leaving.
    public var isChanging: Bool {
        self.nodes.contains { $0.state == .joining || $0.state == .leaving }
            || self.regions.contains {
                $0.state == .new || $0.state == .leaving || !$0.awaitedTables.isEmpty
            }
    }

    // MARK: Regions

    /// Assigns ranks to new regions and ids to their nodes.
    mutating func addRegions(_ regions: [Topology.Region], of topology: Topology) {
        guard !regions.isEmpty else { return }
        self.version += 1
        for region in regions {
            precondition(self.regionIndex(named: region.name) == nil, "a region has one rank")
            let slot = Self.lowestFreePortSlot(
                excluding: self.regions.filter { !$0.isGone }.map(\.slot)
            )
            let requestedZones = topology.zonesOfNodes(in: region.name).sorted()
            self.regions.append(
                Region(name: region.name, slot: slot, requestedZones: requestedZones)
            )
            for name in region.nodes.map({ topology.node($0).name }) {
                self.appendNode(name, ringName: name, to: self.regions.count - 1, as: .member)
            }
        }
    }

    /// Records that every node of a new region has served.
    public mutating func markRegionBootstrapped(_ region: String) {
        guard let rank = self.regionIndex(named: region), self.regions[rank].state == .new else {
            return
        }
        self.regions[rank].state = .established
    }

    /// Whether a topology specifies different nodes for a region than the previous one did.
    public func hasNodeListChanged(region: String, in topology: Topology) -> Bool {
        self.regionIndex(named: region).map { self.regions[$0].requestedZones }
            != topology.zonesOfNodes(in: region).sorted()
    }

    /// Records that a region has, or no longer needs, its replica of a table.
    public mutating func removePendingReplica(of table: String, in region: String) {
        guard let rank = self.regionIndex(named: region) else { return }
        self.regions[rank].awaitedTables.removeAll { $0 == table }
    }

    /// Removes a region and its nodes, whose ids are never reused.
    public mutating func retireRegion(_ region: String) {
        guard let rank = self.regionIndex(named: region) else { return }
        self.version += 1
        self.regions[rank].state = .gone
        self.regions[rank].awaitedTables = []
        for id in self.nodes.indices where self.nodes[id].rank == rank {
            self.nodes[id].state = .gone
        }
    }

    // MARK: Nodes

    /// Adds a node to a region, with the zone's first free name.
    ///
    /// Given a leaving node's ring name, it takes over that node's replicas and nothing else moves.
    mutating func addNode(_ region: String, zone: String, ringName: String? = nil) {
        guard let rank = self.regionIndex(named: region) else {
            preconditionFailure("no region \(region)")
        }
        let names = (1...).lazy.map { "\(region)-\(zone)" + ($0 == 1 ? "" : "\($0)") }
        let name = names.first { self.id(ofNode: $0) == nil && self.regionIndex(named: $0) == nil }!
        let taken = self.nodes(of: region).map(\.ringName)
        let free = taken.contains(name) ? names.first { !taken.contains($0) }! : name
        self.version += 1
        self.appendNode(name, ringName: ringName ?? free, to: rank, as: .joining)
    }

    /// Changes the state of a node that has not been removed.
    public mutating func setState(of node: String, to state: MemberState) {
        guard let id = self.id(ofNode: node), self.nodes[id].state != state else { return }
        self.version += 1
        self.nodes[id].state = state
    }

    /// Makes a joining node leave.
    ///
    /// The node that it was to replace stays, as do any other leaving nodes that the replication
    /// factor and zone spread require. Nodes whose join was aborted before do not return.
    public mutating func abortJoin(_ node: String) {
        guard let id = self.id(ofNode: node), self.nodes[id].state == .joining else { return }
        let region = self.regions[self.nodes[id].rank].name
        let leaving = self.nodes(of: region).filter { other in
            other.state == .leaving && !self.wasAdded(other, withNode: id)
        }
        self.setState(of: node, to: .leaving)
        if let replaced = leaving.first(where: { $0.ringName == self.nodes[id].ringName }) {
            self.setState(of: replaced.name, to: .member)
        }
        for other in leaving {
            let zones = self.zonesOfNodes(in: region)
            let lacksZone =
                Set(zones).count < self.replicationFactor && !zones.contains(self.zone(of: other))
            if zones.count < self.replicationFactor || lacksZone {
                self.setState(of: other.name, to: .member)
            }
        }
    }

    /// Whether one change added both nodes, which then have consecutive ids and versions.
    private func wasAdded(_ other: Node, withNode id: Int) -> Bool {
        guard !self.isInitialMember(other), let otherID = self.id(ofNode: other.name) else {
            return false
        }
        let added = self.nodes[min(id, otherID)...max(id, otherID)]
        return zip(added, added.dropFirst()).allSatisfy { earlier, later in
            later.rank == earlier.rank && later.since == earlier.since + 1
        }
    }

    private mutating func appendNode(
        _ name: String,
        ringName: String,
        to rank: Int,
        as state: MemberState
    ) {
        let slot = Self.lowestFreePortSlot(excluding: self.nodes.filter { !$0.isGone }.map(\.slot))
        self.nodes.append(
            Node(
                name: name,
                ringName: ringName,
                rank: rank,
                state: state,
                slot: slot,
                since: self.version
            )
        )
    }

    private static func lowestFreePortSlot(excluding taken: [Int]) -> Int {
        let taken = Set(taken)
        return (0...).first { !taken.contains($0) }!
    }
}
