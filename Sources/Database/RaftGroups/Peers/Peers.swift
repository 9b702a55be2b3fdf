public import Placement
public import Primitives

/// The changes of one table to one region, which an operator has paused.
public struct TablePause: Hashable, Sendable {
    /// By name: a node that starts is told before it knows its tables.
    public var table: String
    public var region: RegionID

    public init(of table: String, to region: RegionID) {
        self.table = table
        self.region = region
    }
}

/// The nodes of the cluster as one of them sees them: whom it can reach, and who trusts whom.
public struct Peers {
    /// By node.
    private var regions: [RegionID]
    private let own: NodeID
    /// The other nodes of the own region.
    public var liveness: Liveness
    private var connected: [Bool]
    /// Regions that are sent no changes, because an operator said so.
    public var pausedRegions: [RegionID] = []
    /// Likewise, of single tables.
    public var pausedTables: [TablePause] = []
    /// Likewise, because one of the two replicas is without its key.
    public var keylessTables: [TablePause] = []

    public init(own: NodeID, regions: [RegionID], now: Instant, bug: Bug? = nil) {
        let region = regions[Int(own.index)]
        let neighbours = regions.indices.filter { regions[$0] == region }.map { NodeID(UInt16($0)) }
        self.regions = regions
        self.own = own
        self.liveness = Liveness(peers: neighbours.filter { $0 != own }, now: now, bug: bug)
        self.connected = regions.map { _ in false }
    }

    /// Takes in the nodes that a later layout adds.
    ///
    /// Those that are gone stay: what was promised to them binds until it runs out.
    public mutating func follow(_ layout: ClusterLayout, now: Instant) {
        for member in layout.members.dropFirst(self.regions.count) {
            self.regions.append(member.region)
            self.connected.append(false)
            guard member.region == self.regions[Int(self.own.index)] else { continue }
            self.liveness.add(member.id, now: now)
        }
    }

    public mutating func connected(to node: NodeID) {
        self.connected[Int(node.index)] = true
        self.liveness.connected(node)
    }

    public mutating func disconnected(from node: NodeID, now: Instant) {
        self.connected[Int(node.index)] = false
        self.liveness.disconnected(node, now: now)
    }

    func isPaused(_ table: String, to region: RegionID) -> Bool {
        self.pausedRegions.contains(region)
            || self.pausedTables.contains(TablePause(of: table, to: region))
            || self.keylessTables.contains(TablePause(of: table, to: region))
    }

    /// The catalog and other nodes may name one that the layout here does not have yet.
    public func isConnected(to node: NodeID) -> Bool {
        Int(node.index) < self.connected.count && self.connected[Int(node.index)]
    }

    /// Whether a node can be asked, and will probably answer.
    public func isReachable(_ node: NodeID, now: Instant) -> Bool {
        self.isConnected(to: node) && self.liveness.mayBeAsked(node, now: now)
    }

    /// Whether any node of a region is connected.
    public func isReachable(_ region: RegionID) -> Bool {
        self.regions.indices.contains { self.regions[$0] == region && self.connected[$0] }
    }

    /// The next node of a region that is connected, so that each has its turn.
    func reachable(in region: RegionID, after node: NodeID) -> NodeID? {
        let nodes = self.connectedNodes(in: region)
        return nodes.first { $0 > node } ?? nodes.first
    }

    /// Any node of a region that is connected, by chance.
    public func reachable(in region: RegionID, _ random: inout SplitMix64) -> NodeID? {
        let nodes = self.connectedNodes(in: region)
        guard !nodes.isEmpty else { return nil }
        return nodes[Int(random.below(UInt64(nodes.count)))]
    }

    private func connectedNodes(in region: RegionID) -> [NodeID] {
        self.regions.indices.compactMap {
            self.regions[$0] == region && self.connected[$0] ? NodeID(UInt16($0)) : nil
        }
    }
}
