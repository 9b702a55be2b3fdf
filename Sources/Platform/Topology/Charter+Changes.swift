/// How regions and nodes come and go; whether they may is for ``TopologyPlan`` to say.
extension Charter {
    /// The charter of a cluster that begins: numbers in the order of the file.
    public init(founding topology: Topology, cluster: String) {
        self.init(cluster: cluster, replicationFactor: topology.replicationFactor, version: 0)
        self.found(topology.regions, of: topology)
    }

    /// Whether no number is beyond what data can name.
    var isWithinLimits: Bool {
        self.regions.count <= TopologyLimits.ranksMax
            && self.nodes.count <= TopologyLimits.nodeIDsMax
    }

    /// Whether a node or a region is on its way in or out.
    public var isChanging: Bool {
        self.nodes.contains { $0.standing == .joining || $0.standing == .leaving }
            || self.regions.contains {
                $0.standing == .new || $0.standing == .leaving || !$0.awaitedTables.isEmpty
            }
    }

    // MARK: Regions

    /// Gives numbers to regions that have none, and to their nodes.
    mutating func found(_ regions: [Topology.Region], of topology: Topology) {
        guard !regions.isEmpty else { return }
        self.version += 1
        for region in regions {
            precondition(self.rank(of: region.name) == nil, "a region has one rank")
            let slot = Self.lowest(besides: self.regions.filter { !$0.isGone }.map(\.slot))
            let asked = topology.zonesOfNodes(in: region.name).sorted()
            self.regions.append(Region(name: region.name, slot: slot, asked: asked))
            for name in region.nodes.map({ topology.node($0).name }) {
                self.append(name, ringName: name, to: self.regions.count - 1, as: .member)
            }
        }
    }

    /// Every node of the region has served.
    public mutating func settle(_ region: String) {
        guard let rank = self.rank(of: region), self.regions[rank].standing == .new else { return }
        self.regions[rank].standing = .settled
    }

    /// Whether a file says other nodes of a region than the last one did.
    public func isEdited(_ region: String, in topology: Topology) -> Bool {
        self.rank(of: region).map { self.regions[$0].asked }
            != topology.zonesOfNodes(in: region).sorted()
    }

    /// The region has its replica of a table, or needs none any more.
    public mutating func stopAwaiting(_ table: String, in region: String) {
        guard let rank = self.rank(of: region) else { return }
        self.regions[rank].awaitedTables.removeAll { $0 == table }
    }

    /// Nobody gets the numbers of the region and its nodes any more.
    public mutating func retire(_ region: String) {
        guard let rank = self.rank(of: region) else { return }
        self.version += 1
        self.regions[rank].standing = .gone
        self.regions[rank].awaitedTables = []
        for id in self.nodes.indices where self.nodes[id].rank == rank {
            self.nodes[id].standing = .gone
        }
    }

    // MARK: Nodes

    /// Gives a region one more node, under the first name of the zone that is free.
    ///
    /// With the ring name of a node that leaves it gets its replicas, and nothing else moves.
    mutating func join(_ region: String, zone: String, ringName: String? = nil) {
        guard let rank = self.rank(of: region) else { preconditionFailure("no region \(region)") }
        let names = (1...).lazy.map { "\(region)-\(zone)" + ($0 == 1 ? "" : "\($0)") }
        let name = names.first { self.id(ofNode: $0) == nil && self.rank(of: $0) == nil }!
        let taken = self.nodes(of: region).map(\.ringName)
        let free = taken.contains(name) ? names.first { !taken.contains($0) }! : name
        self.version += 1
        self.append(name, ringName: ringName ?? free, to: rank, as: .joining)
    }

    /// Changes how a node stands that is not gone.
    public mutating func set(_ node: String, _ standing: NodeStanding) {
        guard let id = self.id(ofNode: node), self.nodes[id].standing != standing else { return }
        self.version += 1
        self.nodes[id].standing = standing
    }

    /// A node that joins does not get there: it leaves, and the node that it was to replace stays,
    /// as do as many others as the copies and their zones need.
    public mutating func abandon(_ node: String) {
        guard let id = self.id(ofNode: node), self.nodes[id].standing == .joining else { return }
        let region = self.regions[self.nodes[id].rank].name
        let leaving = self.nodes(of: region).filter { $0.standing == .leaving }
        self.set(node, .leaving)
        if let relieved = leaving.first(where: { $0.ringName == self.nodes[id].ringName }) {
            self.set(relieved.name, .member)
        }
        for other in leaving {
            let zones = self.zonesOfNodes(in: region)
            let lacksZone =
                Set(zones).count < self.replicationFactor && !zones.contains(self.zone(of: other))
            if zones.count < self.replicationFactor || lacksZone { self.set(other.name, .member) }
        }
    }

    private mutating func append(
        _ name: String,
        ringName: String,
        to rank: Int,
        as standing: NodeStanding
    ) {
        let slot = Self.lowest(besides: self.nodes.filter { !$0.isGone }.map(\.slot))
        self.nodes.append(
            Node(
                name: name,
                ringName: ringName,
                rank: rank,
                standing: standing,
                slot: slot,
                since: self.version
            )
        )
    }

    private static func lowest(besides taken: [Int]) -> Int {
        let taken = Set(taken)
        return (0...).first { !taken.contains($0) }!
    }
}
