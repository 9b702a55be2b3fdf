public import Primitives

/// Who is in the cluster: the part of a topology that a core needs.
public struct ClusterLayout: Sendable {
    /// What the operator wants of a node.
    public enum Standing: UInt8, Sendable {
        case member
        /// It is to give up what it holds; it may become a member again.
        case leaving
        /// Nobody speaks to it any more, and its id is never used again.
        case gone
    }

    /// One replica node process.
    public struct Member: Sendable {
        public var id: NodeID
        public var name: String
        public var region: RegionID
        public var zone: String
        public var standing: Standing
        /// It was there when its region began.
        public var isFounder: Bool
        /// Decides its places on the ring, and never changes; who replaces a node may take them.
        public var ringName: String

        public init(
            id: NodeID,
            name: String,
            region: RegionID,
            zone: String,
            standing: Standing = .member,
            isFounder: Bool = true,
            ringName: String? = nil
        ) {
            self.id = id
            self.name = name
            self.region = region
            self.zone = zone
            self.standing = standing
            self.isFounder = isFounder
            self.ringName = ringName ?? name
        }

        public var onRing: RingMember {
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

    /// A node may hear of a region from its catalog before it is given the layout that names it.
    public func name(of region: RegionID) -> String {
        let rank = Int(region.rank)
        return rank < self.regions.count ? self.regions[rank] : "region-\(rank)"
    }

    /// Those that are not gone.
    public func nodes(in region: RegionID) -> [NodeID] {
        self.members.filter { $0.region == region && $0.standing != .gone }.map(\.id)
    }

    /// The ring of a region once all that this layout asks for is done.
    public func ring(of region: RegionID) -> HashRing {
        HashRing(
            self.members.filter { $0.region == region && $0.standing == .member }.map(\.onRing)
        )
    }

    /// The ring with which a region began.
    public func founders(of region: RegionID) -> HashRing {
        HashRing(self.members.filter { $0.region == region && $0.isFounder }.map(\.onRing))
    }

    public func region(named name: String) -> RegionID? {
        self.regions.firstIndex(of: name).map { RegionID(UInt8($0)) }
    }
}
