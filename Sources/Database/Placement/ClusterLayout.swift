public import Primitives

/// The cluster's regions and nodes: the part of a topology that a node's core needs.
public struct ClusterLayout: Sendable {
    /// The state that the operator has set for a node.
    public enum DesiredState: UInt8, Sendable {
        case member
        /// The node is being drained and may become a member again.
        case leaving
        /// The node is removed, and its ID is never reused.
        case gone
    }

    /// One replica node process.
    public struct Member: Sendable {
        public var id: NodeID
        public var name: String
        public var region: RegionID
        public var zone: String
        public var state: DesiredState
        /// Whether the node was present when its region was created.
        public var isInitialMember: Bool
        /// The fixed name that determines the node's ring positions; a replacement may reuse it.
        public var ringName: String

        public init(
            id: NodeID,
            name: String,
            region: RegionID,
            zone: String,
            state: DesiredState = .member,
            isInitialMember: Bool = true,
            ringName: String? = nil
        ) {
            self.id = id
            self.name = name
            self.region = region
            self.zone = zone
            self.state = state
            self.isInitialMember = isInitialMember
            self.ringName = ringName ?? name
        }

        public var ringMember: RingMember {
            RingMember(node: self.id, name: self.ringName, zone: self.zone)
        }
    }

    /// Region names; a region's rank is its index.
    public var regions: [String]
    /// All nodes that there ever were; a node's id is its index.
    public var members: [Member]
    /// Regions that are not in the cluster any more; data may still name them.
    public var former: [RegionID]
    /// Rises with every change.
    public var version: UInt64
    /// The points of each node on its ring.
    ///
    /// No disk stores it, and stored partitions depend on it, so only a simulation may change it.
    public var tokensPerNode: Int = PlacementLimits.tokensPerNode

    public init(
        regions: [String],
        members: [Member],
        former: [RegionID] = [],
        version: UInt64 = 0
    ) {
        for (index, member) in members.enumerated() {
            precondition(Int(member.id.index) == index, "node ids are positions")
            precondition(Int(member.region.rank) < regions.count, "a node's region must exist")
        }
        self.regions = regions
        self.members = members
        self.former = former
        self.version = version
    }

    /// The names of the regions that tables can be in.
    public var currentRegions: [String] {
        self.regions.indices.filter { !self.former.contains(RegionID(UInt8($0))) }
            .map { self.regions[$0] }
    }

    public func member(_ id: NodeID) -> Member { self.members[Int(id.index)] }
    public func contains(_ id: NodeID) -> Bool { Int(id.index) < self.members.count }

    /// Returns a region's name, or a placeholder if the catalog knows the region before this layout
    /// does.
    public func name(of region: RegionID) -> String {
        let rank = Int(region.rank)
        return rank < self.regions.count ? self.regions[rank] : "region-\(rank)"
    }

    /// Returns the nodes of a region that have not been removed.
    public func nodes(in region: RegionID) -> [NodeID] {
        self.members.filter { $0.region == region && $0.state != .gone }.map(\.id)
    }

    /// Returns a region's ring after rebalancing to this layout completes.
    public func ring(of region: RegionID) -> HashRing {
        HashRing(
            self.members.filter { $0.region == region && $0.state == .member }.map(\.ringMember),
            tokensPerNode: self.tokensPerNode
        )
    }

    /// The ring with which a region began.
    public func initialRing(of region: RegionID) -> HashRing {
        HashRing(
            self.members.filter { $0.region == region && $0.isInitialMember }.map(\.ringMember),
            tokensPerNode: self.tokensPerNode
        )
    }

    public func region(named name: String) -> RegionID? {
        self.regions.firstIndex(of: name).map { RegionID(UInt8($0)) }
    }
}
