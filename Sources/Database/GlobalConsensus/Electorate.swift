public import Primitives
import Raft

/// The three regions that vote on a strong table, for good.
public struct Electorate: Equatable, Sendable {
    /// In the order in which they are preferred as leaders.
    public let voters: [RegionID]
    /// Those that still have the table; nothing is said to the others, or kept for them.
    public var present: [RegionID]

    public init(voters: [RegionID], present: [RegionID]) {
        self.voters = voters
        self.present = present
    }

    var configuration: Configuration { Configuration(voters: self.voters.map(\.voter)) }
}

/// To consensus a whole region is one member, which never loses its disk.
extension RegionID {
    var voter: ReplicaID { ReplicaID(node: NodeID(UInt16(self.rank)), incarnation: 1) }

    init(voter: ReplicaID) { self.init(UInt8(voter.node.index)) }
}
