/// A region's rank: its number in the cluster's data, which also breaks ties between timestamps.
public struct RegionID: Hashable, Comparable, Sendable {
    public var rank: UInt8
    public init(_ rank: UInt8) { self.rank = rank }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.rank < rhs.rank }
}

/// A node's number in the cluster's data, from zero, over all regions.
public struct NodeID: Hashable, Comparable, Sendable {
    public var index: UInt16
    public init(_ index: UInt16) { self.index = index }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.index < rhs.index }
}

/// One incarnation of a node: a node that lost its disk returns with the next incarnation, because
/// the votes and entries that the former one promised are gone.
///
/// For the same reason a replica that moves to a node has a tenure of its own: the node may have
/// had one of the group before, and erased it.
public struct ReplicaID: Hashable, Comparable, Sendable {
    public var node: NodeID
    /// Identifies the move that created the replica, wrapping after 65,535 moves in a region.
    ///
    /// It is zero for an initially placed replica and for the node itself.
    public var tenure: UInt16
    public var incarnation: UInt32

    public init(node: NodeID, incarnation: UInt32, tenure: UInt16 = 0) {
        self.node = node
        self.tenure = tenure
        self.incarnation = incarnation
    }

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        (lhs.node.index, lhs.incarnation, lhs.tenure)
            < (rhs.node.index, rhs.incarnation, rhs.tenure)
    }

    /// Whether both replicas are on the same incarnation of a node, and so on one disk.
    public func isSameNodeIncarnation(as other: ReplicaID) -> Bool {
        self.node == other.node && self.incarnation == other.incarnation
    }
}

/// A table of one region; never reused, so a table that is deleted and made again gets another.
public struct TableID: Hashable, Comparable, Sendable {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }

    /// The version of the catalog that made the table or index.
    public var version: UInt64 { self.number & (1 << 48 - 1) }
}

/// A partition of one table in one region, and so the Raft group that replicates it.
public struct PartitionID: Hashable, Comparable, Sendable {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }

    /// The group that holds a region's tables, partition map and node incarnations.
    public static let catalog = PartitionID(0)

    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// A request that one host gave to its core; unique per host while the process lives.
public struct RequestID: Hashable, Sendable {
    public var number: UInt64
    public init(_ number: UInt64) { self.number = number }
}

/// A position on the 64-bit hash circle.
public typealias HashToken = UInt64
