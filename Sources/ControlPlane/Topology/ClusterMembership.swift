/// The current and former members of a cluster, with the ids that its data uses for them.
///
/// Timestamps, replicas and partition maps refer to regions and nodes by id, so ids belong to the
/// data and not to an editable file. They are assigned in order and never reused. The cluster's
/// directory holds the membership, and each node's data directory holds the latest version that the
/// node has received.
///
/// It is also the only record of a change in flight: joining and leaving members show what remains
/// to be done.
public struct ClusterMembership: Equatable, Sendable {
    /// A current or former region, whose rank is its index.
    public struct Region: Equatable, Sendable {
        public var name: String
        public var state = RegionState.new
        /// The region's offset in the range of regional ports.
        public var slot: Int
        /// The sorted zones of the nodes in the last topology file.
        ///
        /// The actual nodes differ after a manual addition or removal.
        public var requestedZones: [String]
        /// The global tables whose replicas the region has yet to receive.
        public var awaitedTables: [String] = []

        public var isGone: Bool { self.state == .gone }
    }

    public enum RegionState: String, Sendable {
        /// The region has not served yet, so a node without data bootstraps it.
        ///
        /// It becomes `established` when all its nodes are ready, `leaving` if it is removed before
        /// that, or `gone` if the topology changes before it has a table.
        case new
        /// The region has served, so a node without data has lost it.
        ///
        /// It becomes `leaving` when it is removed, or `gone` if the topology changes while it has
        /// no table.
        case established = "settled"
        /// The region is giving up its replicas.
        ///
        /// It becomes `gone` when it has none left, or `established` if the removal is cancelled.
        case leaving
        /// The region was removed, or recreated with new ids.
        case gone
    }

    /// A current or former node, whose id is its index.
    public struct Node: Equatable, Sendable {
        public var name: String
        /// The name that determines the node's ring positions: its own, or that of the node it
        /// replaced.
        public var ringName: String
        public var rank: Int
        public var state: MemberState
        /// The node's offset in the port ranges, which is reused after its removal.
        public var slot: Int
        /// The membership version that added the node.
        public var since: UInt64

        public var isGone: Bool { self.state == .gone }
        /// Whether the node will be a member once all changes in flight are complete.
        public var stays: Bool { self.state == .joining || self.state == .member }
    }

    public enum MemberState: String, Sendable {
        /// The node is receiving its share of the region's replicas.
        ///
        /// It becomes a `member` when it has them, or `leaving` if the join is aborted.
        case joining
        /// Can transition to `leaving`, or to `gone` with its region.
        case member
        /// The node is transferring its replicas to others.
        ///
        /// It becomes `gone` when it has none left, or a `member` again if the region turns out to
        /// need it.
        case leaving
        case gone
    }

    public let cluster: String
    public let replicationFactor: Int
    /// Increases whenever a node or a region is added, starts leaving, or is removed.
    public internal(set) var version: UInt64 = 1
    public internal(set) var regions: [Region] = []
    public internal(set) var nodes: [Node] = []

    // MARK: Lookup

    /// The rank of the region that has this name now.
    public func regionIndex(named region: String) -> Int? {
        self.regions.firstIndex { $0.name == region && !$0.isGone }
    }

    /// The id of the node that has this name now.
    public func id(ofNode name: String) -> Int? {
        self.nodes.firstIndex { $0.name == name && !$0.isGone }
    }

    /// The nodes that the region of this name has now.
    public func nodes(of region: String) -> [Node] {
        let rank = self.regionIndex(named: region)
        return self.nodes.filter { $0.rank == rank && !$0.isGone }
    }

    /// Returns a node's zone, which is the letters after the region in its name.
    public func zone(of node: Node) -> String {
        String(node.name.dropFirst(self.regions[node.rank].name.count + 1).prefix { $0.isLetter })
    }

    /// The unique region names by rank: `eu-west-1`, or `eu-west-1#1` for a removed region.
    public var regionNames: [String] {
        self.regions.enumerated().map { $1.name + ($1.isGone ? "#\($0)" : "") }
    }

    /// The unique node names by id, with `#id` appended for a removed node.
    public var nodeNames: [String] {
        self.nodes.enumerated().map { $1.name + ($1.isGone ? "#\($0)" : "") }
    }

    /// Whether a node was there when its region began.
    public func isInitialMember(_ node: Node) -> Bool {
        self.nodes.first { $0.rank == node.rank }?.since == node.since
    }

    /// Whether a node of the region that has no data must have lost them.
    public func isRegionBootstrapped(_ region: String) -> Bool {
        self.regionIndex(named: region).map { self.regions[$0].state != .new } ?? false
    }

    /// Whether this is `other` or a later version of it, so that all ids mean the same.
    public func isSameOrLaterVersion(of other: ClusterMembership) -> Bool {
        self.cluster == other.cluster && self.replicationFactor == other.replicationFactor
            && self.version >= other.version && self.origin == other.origin
            && self.regions.count >= other.regions.count && self.nodes.count >= other.nodes.count
            && zip(self.regions, other.regions).allSatisfy {
                $0.name == $1.name && ($0.isGone || !$1.isGone)
            }
            && zip(self.nodes, other.nodes).allSatisfy {
                $0.name == $1.name && $0.rank == $1.rank && ($0.isGone || !$1.isGone)
            }
    }

    /// The identity shared by all versions of a membership, on which connected nodes must agree.
    public var origin: String {
        ([self.cluster] + self.nodes.filter { $0.since == 1 }.map(\.name)).joined(separator: " ")
    }
}
