import GlobalReplication
public import Primitives

/// How a partition hands its keys over to heirs, as its own log has it.
///
/// Every leader goes on from here: none may forget that the partition is closed, nor drop the log
/// that the heirs still need.
public struct Handover: Equatable, Sendable {
    /// The succession, by its first heir.
    public let succession: PartitionID
    /// The catalog that named it: one that is older may not know it yet.
    public let catalog: UInt64
    /// The log entry that began it.
    ///
    /// What changes behind it reaches the heirs from the log.
    public let start: UInt64
    /// The heirs have the items, and every change up to this log entry; nil while they are copied.
    public internal(set) var cursor: UInt64?
    /// The log entry behind which no item changes.
    public internal(set) var closedAt: UInt64?
    /// The regions that this partition brings up to date; the heirs begin anew with any other.
    public internal(set) var regions: [Membership] = []
    /// Nobody needs its items any more, and they are gone.
    public internal(set) var isEmptied = false

    func encode(into writer: inout ByteWriter) {
        writer.partition(self.succession)
        writer.varint(self.catalog)
        writer.varint(self.start)
        writer.optional(self.cursor) { $0.varint($1) }
        writer.optional(self.closedAt) { $0.varint($1) }
        writer.memberships(self.regions)
        writer.bool(self.isEmptied)
    }
}

extension Handover {
    init(from reader: inout ByteReader) throws(DecodingError) {
        self.init(
            succession: try reader.partition(),
            catalog: try reader.varint(),
            start: try reader.varint(),
            cursor: try reader.optionalVarint(),
            closedAt: try reader.optionalVarint(),
            regions: try reader.memberships(),
            isEmptied: try reader.bool()
        )
    }
}

/// The steps of a ``Handover``, in their order.
public enum HandoverCommand: Equatable, Sendable {
    case began(PartitionID, catalog: UInt64)
    case moved(upTo: UInt64)
    case abandoned
    case closed(at: WallTime, cursor: UInt64, regions: [Membership])
    case emptied

    /// What it makes of a partition's record.
    func follow(_ handover: inout Handover?, at index: UInt64) {
        switch self {
        case .began(let succession, let catalog):
            handover = Handover(succession: succession, catalog: catalog, start: index)
        case .moved(let upTo): handover?.cursor = upTo
        case .abandoned: handover = nil
        case .closed(_, let cursor, let regions):
            handover?.cursor = cursor
            handover?.closedAt = index
            handover?.regions = regions
        case .emptied: handover?.isEmptied = true
        }
    }

    /// The open shard ends with the partition.
    var streams: StreamCommand? {
        guard case .closed(let time, _, _) = self else { return nil }
        var command = StreamCommand(at: time, catalog: 0)
        command.closes = true
        return command
    }

    func encode(into writer: inout ByteWriter) {
        switch self {
        case .began(let succession, let catalog):
            writer.u8(1)
            writer.partition(succession)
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
    mutating func memberships(_ memberships: [Membership]) {
        self.varint(UInt64(memberships.count))
        for membership in memberships {
            self.u8(membership.region.rank)
            membership.joined.encode(into: &self)
        }
    }
}

extension ByteReader {
    mutating func memberships() throws(DecodingError) -> [Membership] {
        var memberships: [Membership] = []
        for _ in 0..<(try self.count()) {
            memberships.append(Membership(RegionID(try self.u8()), since: try Stamp(from: &self)))
        }
        return memberships
    }
}
