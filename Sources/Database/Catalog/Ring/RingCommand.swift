public import Placement
public import Primitives

/// A catalog command that changes node membership or rebalances partitions.
///
/// Each names the state that it was based on, and has no effect if stale or duplicated.
public enum RingCommand: Equatable, Sendable {
    /// Adopts the desired node states of a newer layout.
    case adoptLayout([RegionNodeList.DesiredNodeState], layout: UInt64)
    /// Nodes that were joining hold the catalog, and come onto the ring.
    case admit([NodeID])
    /// Nodes that were being filled are silent, and go off the ring.
    case revertToJoining([NodeID])
    /// Starts a move if `since` is zero, or retargets the move with that `since`.
    case setMoveTarget(PartitionID, at: [NodeID], since: UInt64)
    /// The group has committed the target as its voters.
    case finishMove(PartitionID, since: UInt64)
    case preferLeaders([LeaderBalancer.LeaderTransfer])
    /// Completes the rebalance for the node list that last changed at this log index.
    case finishRebalance(UInt64)

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .adoptLayout(let desired, let version):
            writer.writeU8(1)
            writer.writeList(desired) { writer, node in
                node.member.encode(into: &writer)
                writer.writeU8(node.state.rawValue)
            }
            writer.writeVarint(version)
        case .admit(let nodes):
            writer.writeU8(2)
            writer.writeList(nodes) { $0.writeU16($1.index) }
        case .revertToJoining(let nodes):
            writer.writeU8(3)
            writer.writeList(nodes) { $0.writeU16($1.index) }
        case .setMoveTarget(let partition, let nodes, let since):
            writer.writeU8(4)
            writer.writePartitionID(partition)
            writer.writeList(nodes) { $0.writeU16($1.index) }
            writer.writeVarint(since)
        case .finishMove(let partition, let since):
            writer.writeU8(5)
            writer.writePartitionID(partition)
            writer.writeVarint(since)
        case .preferLeaders(let shifts):
            writer.writeU8(6)
            writer.writeList(shifts) { writer, shift in
                writer.writePartitionID(shift.partition)
                writer.writeU16(shift.leader.index)
            }
        case .finishRebalance(let changedAt):
            writer.writeU8(7)
            writer.writeVarint(changedAt)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.readU8() {
        case 1:
            let desired = try reader.readList { reader throws(DecodingError) in
                RegionNodeList.DesiredNodeState(
                    try RingMember(decoding: &reader),
                    try reader.readEnum()
                )
            }
            self = .adoptLayout(desired, layout: try reader.readVarint())
        case 2: self = .admit(try Self.decodeNodeIDs(from: &reader))
        case 3: self = .revertToJoining(try Self.decodeNodeIDs(from: &reader))
        case 4:
            let partition = try reader.readPartitionID()
            self = .setMoveTarget(
                partition,
                at: try Self.decodeNodeIDs(from: &reader),
                since: try reader.readVarint()
            )
        case 5: self = .finishMove(try reader.readPartitionID(), since: try reader.readVarint())
        case 6:
            let shifts = try reader.readList { reader throws(DecodingError) in
                LeaderBalancer.LeaderTransfer(
                    try reader.readPartitionID(),
                    to: NodeID(try reader.readU16())
                )
            }
            self = .preferLeaders(shifts)
        case 7: self = .finishRebalance(try reader.readVarint())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }

    private static func decodeNodeIDs(from reader: inout ByteReader) throws(DecodingError)
        -> [NodeID]
    {
        try reader.readList { reader throws(DecodingError) in NodeID(try reader.readU16()) }
    }
}
