import GlobalReplication
public import Primitives

/// A parent's replicated state for transferring its keys to its children.
///
/// A new leader resumes from it, so it neither reopens a closed partition nor truncates log entries
/// that the children need.
public struct OutboundTransfer: Equatable, Sendable {
    /// The ID of the repartition, which is that of its first child.
    public let repartition: PartitionID
    /// A catalog version that contains the repartition; older versions may lack it.
    public let catalog: UInt64
    /// The log index at which the transfer began.
    ///
    /// Later changes reach the children from the log.
    public let start: UInt64
    /// The log index up to which the children have all changes, or nil during the initial copy.
    public internal(set) var cursor: UInt64?
    /// The log index after which no item changes.
    public internal(set) var closedAt: UInt64?
    /// The regions that the parent finishes replicating to; the children backfill any others.
    public internal(set) var regions: [ReplicaMembership] = []
    /// Whether the items, no longer needed, have been deleted.
    public internal(set) var isEmptied = false

    func encode(into writer: inout ByteWriter) {
        writer.partition(self.repartition)
        writer.varint(self.catalog)
        writer.varint(self.start)
        writer.optional(self.cursor) { $0.varint($1) }
        writer.optional(self.closedAt) { $0.varint($1) }
        writer.memberships(self.regions)
        writer.bool(self.isEmptied)
    }
}

extension OutboundTransfer {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            repartition: try reader.partition(),
            catalog: try reader.varint(),
            start: try reader.varint(),
            cursor: try reader.optionalVarint(),
            closedAt: try reader.optionalVarint(),
            regions: try reader.memberships(),
            isEmptied: try reader.bool()
        )
    }
}

/// The steps of an ``OutboundTransfer``, in order.
public enum TransferCommand: Equatable, Sendable {
    case began(PartitionID, catalog: UInt64)
    case moved(upTo: UInt64)
    case abandoned
    case closed(at: WallTime, cursor: UInt64, regions: [ReplicaMembership])
    case emptied

    /// Applies this step to a partition's transfer state.
    func apply(to transfer: inout OutboundTransfer?, at index: UInt64) {
        switch self {
        case .began(let repartition, let catalog):
            transfer = OutboundTransfer(repartition: repartition, catalog: catalog, start: index)
        case .moved(let upTo): transfer?.cursor = upTo
        case .abandoned: transfer = nil
        case .closed(_, let cursor, let regions):
            transfer?.cursor = cursor
            transfer?.closedAt = index
            transfer?.regions = regions
        case .emptied: transfer?.isEmptied = true
        }
    }

    /// The command that closes the open shard when the partition closes.
    var streams: StreamCommand? {
        guard case .closed(let time, _, _) = self else { return nil }
        var command = StreamCommand(at: time, catalog: 0)
        command.closes = true
        return command
    }

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .began(let repartition, let catalog):
            writer.u8(1)
            writer.partition(repartition)
            writer.varint(catalog)
        case .moved(let upTo):
            writer.u8(2)
            writer.varint(upTo)
        case .abandoned: writer.u8(3)
        case .closed(let time, let cursor, let regions):
            writer.u8(4)
            writer.u64(time.nanoseconds)
            writer.varint(cursor)
            writer.memberships(regions)
        case .emptied: writer.u8(5)
        }
    }

    init(from reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1: self = .began(try reader.partition(), catalog: try reader.varint())
        case 2: self = .moved(upTo: try reader.varint())
        case 3: self = .abandoned
        case 4:
            self = .closed(
                at: try reader.time(),
                cursor: try reader.varint(),
                regions: try reader.memberships()
            )
        case 5: self = .emptied
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension ByteWriter {
    mutating func memberships(_ memberships: [ReplicaMembership]) {
        self.varint(UInt64(memberships.count))
        for membership in memberships {
            self.u8(membership.region.rank)
            membership.joined.encode(into: &self)
        }
    }
}

extension ByteReader {
    mutating func memberships() throws(DecodingError) -> [ReplicaMembership] {
        var memberships: [ReplicaMembership] = []
        for _ in 0..<(try self.count()) {
            memberships.append(ReplicaMembership(RegionID(try self.u8()), since: try HybridTimestamp(from: &self)))
        }
        return memberships
    }
}
