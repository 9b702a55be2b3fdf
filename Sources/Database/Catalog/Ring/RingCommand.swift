public import Placement
public import Primitives

/// A catalog command that changes node membership or rebalances partitions.
///
/// Each names the state that it was based on, and has no effect if stale or duplicated.
public enum RingCommand: Equatable, Sendable {
    /// Adopts the desired node states of a newer layout.
    case adoptLayout([RegionNodeList.DesiredNode], layout: UInt64)
    /// Nodes that were joining hold the catalog, and come onto the ring.
    case admit([NodeID])
    /// Nodes that were being filled are silent, and go off the ring.
    case revertToJoining([NodeID])
    /// Starts a move if `since` is zero, or retargets the move with that `since`.
    case setMoveTarget(PartitionID, at: [NodeID], since: UInt64)
    /// The group has committed the target as its voters.
    case finishMove(PartitionID, since: UInt64)
    case preferLeaders([LeaderBalance.Shift])
    /// Completes the rebalance for the node list that last changed at this log index.
    case finishRebalance(UInt64)

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .adoptLayout(let desired, let version):
            writer.u8(1)
            writer.list(desired) { writer, node in
                node.member.encode(into: &writer)
                writer.u8(node.state.rawValue)
            }
            writer.varint(version)
        case .admit(let nodes):
            writer.u8(2)
            writer.list(nodes) { $0.u16($1.index) }
        case .revertToJoining(let nodes):
            writer.u8(3)
            writer.list(nodes) { $0.u16($1.index) }
        case .setMoveTarget(let partition, let nodes, let since):
            writer.u8(4)
            writer.partition(partition)
            writer.list(nodes) { $0.u16($1.index) }
            writer.varint(since)
        case .finishMove(let partition, let since):
            writer.u8(5)
            writer.partition(partition)
            writer.varint(since)
        case .preferLeaders(let shifts):
            writer.u8(6)
            writer.list(shifts) { writer, shift in
                writer.partition(shift.partition)
                writer.u16(shift.leader.index)
            }
        case .finishRebalance(let changedAt):
            writer.u8(7)
            writer.varint(changedAt)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            let desired = try reader.list { reader throws(DecodingError) in
                RegionNodeList.DesiredNode(try RingMember(decoding: &reader), try reader.enumCase())
            }
            self = .adoptLayout(desired, layout: try reader.varint())
        case 2: self = .admit(try Self.nodes(&reader))
        case 3: self = .revertToJoining(try Self.nodes(&reader))
        case 4:
            let partition = try reader.partition()
            self = .setMoveTarget(partition, at: try Self.nodes(&reader), since: try reader.varint())
        case 5: self = .finishMove(try reader.partition(), since: try reader.varint())
        case 6:
            let shifts = try reader.list { reader throws(DecodingError) in
                LeaderBalance.Shift(try reader.partition(), to: NodeID(try reader.u16()))
            }
            self = .preferLeaders(shifts)
        case 7: self = .finishRebalance(try reader.varint())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }

    private static func nodes(_ reader: inout ByteReader) throws(DecodingError) -> [NodeID] {
        try reader.list { reader throws(DecodingError) in NodeID(try reader.u16()) }
    }
}
