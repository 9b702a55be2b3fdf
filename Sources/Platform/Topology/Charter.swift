/// Who is in a cluster, who ever was, and under which numbers its data know them.
///
/// Stamps, replicas and maps name regions and nodes by number, so the numbers belong to the data
/// and not to a file that people edit. A region or a node gets one when it first appears, behind
/// all that were ever given out; nobody else ever gets it, since data elsewhere may still name it.
/// The cluster's directory holds the charter, and each node's data directory the latest that it
/// has heard of, as proof.
///
/// It is also the only record of a change that is under way: whoever finds a node or a region in
/// it that joins or leaves knows what is left to do.
public struct Charter: Equatable, Sendable {
    /// A region that the data know; its rank is its position.
    public struct Region: Equatable, Sendable {
        public var name: String
        public var standing = Standing.new
        /// Its place in the run of the regions' ports.
        public var slot: Int
        /// The zone of each node, sorted, as the file said last.
        ///
        /// Its nodes differ from that when they were added or removed by hand.
        public var asked: [String]
        /// The global tables of which it is still to be given a replica.
        public var awaitedTables: [String] = []

        public var isGone: Bool { self.standing == .gone }
    }

    public enum Standing: String, Sendable {
        /// It has not served yet: a node without data begins its region. Can transition to:
        /// - `settled` when all its nodes are ready,
        /// - `leaving` when it is taken away before that,
        /// - `gone` when the topology changes before any table is there.
        case new
        /// A node without data has lost them. Can transition to:
        /// - `leaving` when it is taken away,
        /// - `gone` when the topology changes while no table is there.
        case settled
        /// It gives up its replicas. Can transition to:
        /// - `gone` when it has none left,
        /// - `settled` when it is wanted again.
        case leaving
        /// Taken out of the cluster, or begun anew under other numbers.
        case gone
    }

    /// A node that the data know; its id is its position.
    public struct Node: Equatable, Sendable {
        public var name: String
        /// What its places on the ring follow from: its name, or that of the node whose places it
        /// took.
        public var ringName: String
        public var rank: Int
        public var standing: NodeStanding
        /// Its place in the runs of the nodes' ports, which others take when it is gone.
        public var slot: Int
        /// The version of the charter that first had it.
        public var since: UInt64

        public var isGone: Bool { self.standing == .gone }
        /// It is meant to be in the cluster when all that is under way is done.
        public var stays: Bool { self.standing == .joining || self.standing == .member }
    }

    public enum NodeStanding: String, Sendable {
        /// It is given its share of its region's replicas. Can transition to:
        /// - `member` when it has them,
        /// - `leaving` when it does not get there.
        case joining
        /// Can transition to `leaving`, or to `gone` with its region.
        case member
        /// It hands its replicas to others. Can transition to:
        /// - `gone` when it has none left,
        /// - `member` when the region cannot do without it after all.
        case leaving
        case gone
    }

    public let cluster: String
    public let replicationFactor: Int
    /// Grows whenever a node or a region comes, is to go, or is gone.
    public internal(set) var version: UInt64 = 1
    public internal(set) var regions: [Region] = []
    public internal(set) var nodes: [Node] = []

    // MARK: Lookup

    /// The rank of the region that has this name now.
    public func rank(of region: String) -> Int? {
        self.regions.firstIndex { $0.name == region && !$0.isGone }
    }

    /// The id of the node that has this name now.
    public func id(ofNode name: String) -> Int? {
        self.nodes.firstIndex { $0.name == name && !$0.isGone }
    }

    /// The nodes that the region of this name has now.
    public func nodes(of region: String) -> [Node] {
        let rank = self.rank(of: region)
        return self.nodes.filter { $0.rank == rank && !$0.isGone }
    }

    /// A node's name ends in its zone's letters, and a number if others came before.
    public func zone(of node: Node) -> String {
        String(node.name.dropFirst(self.regions[node.rank].name.count + 1).prefix { $0.isLetter })
    }

    /// What regions are called beside all others there ever were, by rank: `eu-west-1`, or
    /// `eu-west-1#1` for one that is gone.
    public var regionNames: [String] {
        self.regions.enumerated().map { $1.name + ($1.isGone ? "#\($0)" : "") }
    }

    /// The same of nodes, by id.
    public var nodeNames: [String] {
        self.nodes.enumerated().map { $1.name + ($1.isGone ? "#\($0)" : "") }
    }

    /// Whether a node was there when its region began.
    public func isFounder(_ node: Node) -> Bool {
        self.nodes.first { $0.rank == node.rank }?.since == node.since
    }

    /// Whether a node of the region that has no data must have lost them.
    public func isSettled(_ region: String) -> Bool {
        self.rank(of: region).map { self.regions[$0].standing != .new } ?? false
    }

    /// Whether this is `other`, or what became of it: every number still means the same.
    public func continues(_ other: Charter) -> Bool {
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

    /// What all versions of one charter have in common; nodes that talk know it alike.
    public var origin: String {
        ([self.cluster] + self.nodes.filter { $0.since == 1 }.map(\.name)).joined(separator: " ")
    }
}
