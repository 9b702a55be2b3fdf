public import Placement
public import Primitives

/// A pause of one table's replication to one region.
public struct TableReplicationPause: Hashable, Sendable {
    /// The table's name, because a starting node receives pauses before it knows its tables.
    public var table: String
    public var region: RegionID

    public init(of table: String, to region: RegionID) {
        self.table = table
        self.region = region
    }
}

/// One node's view of the cluster: connections, leases and replication pauses.
public struct ClusterPeers {
    /// The region of each node, indexed by node.
    private var regions: [RegionID]
    private let localNode: NodeID
    /// The liveness of the other nodes in this region.
    public var liveness: PeerLiveness
    private var connected: [Bool]
    /// The regions to which an operator has paused all replication.
    public var pausedRegions: [RegionID] = []
    /// The tables whose replication an operator has paused.
    public var pausedTables: [TableReplicationPause] = []
    /// The tables whose replication is paused because either replica lacks its KMS key.
    public var keylessTables: [TableReplicationPause] = []

    public init(localNode: NodeID, regions: [RegionID], now: Instant, bug: InjectedBug? = nil) {
        let region = regions[Int(localNode.index)]
        let neighbours = regions.indices.filter { regions[$0] == region }.map { NodeID(UInt16($0)) }
        self.regions = regions
        self.localNode = localNode
        self.liveness = PeerLiveness(
            peers: neighbours.filter { $0 != localNode },
            now: now,
            bug: bug
        )
        self.connected = regions.map { _ in false }
    }

    /// Adds the nodes of a newer layout.
    ///
    /// Removed nodes are kept, because leases granted to them remain valid until they expire.
    public mutating func addNodes(from layout: ClusterLayout, now: Instant) {
        precondition(self.connected.count == self.regions.count, "every node has a link state")
        for member in layout.members.dropFirst(self.regions.count) {
            self.regions.append(member.region)
            self.connected.append(false)
            guard member.region == self.regions[Int(self.localNode.index)] else { continue }
            self.liveness.addPeer(member.id, now: now)
        }
    }

    public mutating func markConnected(to node: NodeID) {
        self.connected[Int(node.index)] = true
        self.liveness.markConnected(node)
    }

    public mutating func markDisconnected(from node: NodeID, now: Instant) {
        self.connected[Int(node.index)] = false
        self.liveness.markDisconnected(node, now: now)
    }

    func isReplicationPaused(of table: String, to region: RegionID) -> Bool {
        self.pausedRegions.contains(region)
            || self.pausedTables.contains(TableReplicationPause(of: table, to: region))
            || self.keylessTables.contains(TableReplicationPause(of: table, to: region))
    }

    /// Returns whether a node is connected; it may be missing from the local layout.
    public func isConnected(to node: NodeID) -> Bool {
        Int(node.index) < self.connected.count && self.connected[Int(node.index)]
    }

    /// Returns whether a request to a node is likely to get a response.
    public func isReachable(_ node: NodeID, now: Instant) -> Bool {
        self.isConnected(to: node) && self.liveness.canReceiveRequests(node, now: now)
    }

    /// Whether any node of a region is connected.
    public func isReachable(_ region: RegionID) -> Bool {
        self.regions.indices.contains { self.regions[$0] == region && self.connected[$0] }
    }

    /// Returns a region's next connected node in round-robin order.
    func nextConnectedNode(in region: RegionID, after node: NodeID) -> NodeID? {
        let nodes = self.connectedNodes(in: region)
        return nodes.first { $0 > node } ?? nodes.first
    }

    /// Returns a random connected node of a region.
    public func randomConnectedNode(in region: RegionID, _ random: inout SplitMix64) -> NodeID? {
        let nodes = self.connectedNodes(in: region)
        guard !nodes.isEmpty else { return nil }
        return nodes[Int(random.next(below: UInt64(nodes.count)))]
    }

    private func connectedNodes(in region: RegionID) -> [NodeID] {
        self.regions.indices.compactMap {
            self.regions[$0] == region && self.connected[$0] ? NodeID(UInt16($0)) : nil
        }
    }
}
