public import Placement
public import Primitives

/// What the catalog's leader puts into the log while nodes come and go.
///
/// Each says what it was made of, and does nothing when that has changed, or a second time.
public enum RingCommand: Equatable, Sendable {
    /// What a later layout says of the region's nodes.
    case adopt([Roster.Wish], layout: UInt64)
    /// Nodes that were joining hold the catalog, and come onto the ring.
    case admit([NodeID])
    /// Nodes that were being filled are silent, and go off the ring.
    case setBack([NodeID])
    /// Begins a move, or turns the one of `since` elsewhere; zero is for none.
    case aim(PartitionID, at: [NodeID], since: UInt64)
    /// The group has committed the target as its voters.
    case finish(PartitionID, since: UInt64)
    case prefer([LeaderBalance.Shift])
    /// All is done that the roster asks for which changed last at that command.
    case rest(UInt64)

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .adopt(let wishes, let version):
            writer.u8(1)
            writer.list(wishes) { writer, wish in
                wish.member.encode(into: &writer)
                writer.u8(wish.standing.rawValue)
            }
            writer.varint(version)
        case .admit(let nodes):
            writer.u8(2)
            writer.list(nodes) { $0.u16($1.index) }
        case .setBack(let nodes):
            writer.u8(3)
            writer.list(nodes) { $0.u16($1.index) }
        case .aim(let partition, let nodes, let since):
            writer.u8(4)
            writer.partition(partition)
            writer.list(nodes) { $0.u16($1.index) }
            writer.varint(since)
        case .finish(let partition, let since):
            writer.u8(5)
            writer.partition(partition)
            writer.varint(since)
        case .prefer(let shifts):
            writer.u8(6)
            writer.list(shifts) { writer, shift in
                writer.partition(shift.partition)
                writer.u16(shift.leader.index)
            }
        case .rest(let changedAt):
            writer.u8(7)
            writer.varint(changedAt)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            let wishes = try reader.list { reader throws(DecodingError) in
                Roster.Wish(try RingMember(decoding: &reader), try reader.choice())
            }
            self = .adopt(wishes, layout: try reader.varint())
        case 2: self = .admit(try Self.nodes(&reader))
        case 3: self = .setBack(try Self.nodes(&reader))
        case 4:
            let partition = try reader.partition()
            self = .aim(partition, at: try Self.nodes(&reader), since: try reader.varint())
        case 5: self = .finish(try reader.partition(), since: try reader.varint())
        case 6:
            let shifts = try reader.list { reader throws(DecodingError) in
                LeaderBalance.Shift(try reader.partition(), to: NodeID(try reader.u16()))
            }
            self = .prefer(shifts)
        case 7: self = .rest(try reader.varint())
        default: throw DecodingError(offset: reader.offset - 1)
        }
    }

    private static func nodes(_ reader: inout ByteReader) throws(DecodingError) -> [NodeID] {
        try reader.list { reader throws(DecodingError) in NodeID(try reader.u16()) }
    }
}
