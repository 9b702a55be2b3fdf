import DynamoAPI
public import GlobalReplication
public import Primitives

extension GlobalTableID {
    public func encode(into writer: inout ByteWriter) {
        writer.u8(self.region.rank)
        writer.varint(self.table.number)
        writer.u64(self.createdAt.nanoseconds)
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            region: RegionID(try reader.u8()),
            table: TableID(try reader.varint()),
            createdAt: try reader.time()
        )
    }
}

extension GlobalState {
    public func encode(into writer: inout ByteWriter) {
        self.id.encode(into: &writer)
        writer.version(self.version)
        writer.list(self.replicas) { $1.encode(into: &$0) }
        writer.varint(self.repairCount)
        writer.list(self.changes) { writer, change in
            change.part.encode(into: &writer)
            change.timestamp.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.id = try GlobalTableID(decoding: &reader)
        self.version = try reader.version()
        self.replicas = try reader.list(Replica.init(decoding:))
        self.repairCount = try reader.varint()
        self.changes = try reader.list { reader throws(DecodingError) in
            PartChange(part: try SharedPart(decoding: &reader), timestamp: try HybridTimestamp(from: &reader))
        }
    }
}

extension GlobalState.Replica {
    /// The flag that marks a following denial time, since format 15.
    private static let deniedBit: UInt8 = 2
    private static let lostBit: UInt8 = 4

    public func encode(into writer: inout ByteWriter) {
        writer.u8(self.region.rank)
        writer.u8(self.status.rawValue)
        writer.u8(self.backfillSource.rank)
        self.joined.encode(into: &writer)
        writer.bool(self.isBackfilled)
        let denial = self.deniedSince == nil ? 0 : Self.deniedBit
        let phase = self.disassociation?.rawValue ?? 0
        writer.u8((self.isProtected ? 1 : 0) | denial | (self.isLost ? Self.lostBit : 0) | phase)
        if let since = self.deniedSince { writer.u64(since.nanoseconds) }
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            region: RegionID(try reader.u8()),
            status: try reader.enumCase(),
            backfillSource: RegionID(try reader.u8()),
            joined: try HybridTimestamp(from: &reader),
            isBackfilled: try reader.bool()
        )
        let flags = try reader.u8()
        // Since format 17, the higher bits hold the phase of a disassociation.
        let phase = flags & ~(2 * Self.lostBit - 1)
        self.disassociation = DisassociationPhase(rawValue: phase)
        guard phase == 0 || self.disassociation != nil else {
            throw DecodingError(offset: reader.offset)
        }
        self.isProtected = flags & 1 != 0
        self.isLost = flags & Self.lostBit != 0
        if flags & Self.deniedBit != 0 { self.deniedSince = try reader.time() }
    }
}

extension SharedPart {
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .replica(let region):
            writer.u8(1)
            writer.u8(region.rank)
        case .capacity: writer.u8(2)
        case .stream: writer.u8(3)
        case .tableClass: writer.u8(4)
        case .encryption: writer.u8(5)
        case .timeToLive: writer.u8(6)
        case .repair: writer.u8(8)
        case .index(let name):
            writer.u8(7)
            writer.string(name)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1: self = .replica(RegionID(try reader.u8()))
        case 2: self = .capacity
        case 3: self = .stream
        case 4: self = .tableClass
        case 5: self = .encryption
        case 6: self = .timeToLive
        case 8: self = .repair
        case 7: self = .index(try reader.string())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension ByteWriter {
    public mutating func version(_ version: VersionVector) {
        version.timestamp.encode(into: &self)
        version.encodeOthers(into: &self)
    }
}

extension ByteReader {
    public mutating func version() throws(DecodingError) -> VersionVector {
        try VersionVector(timestamp: try HybridTimestamp(from: &self), othersFrom: &self)
    }
}
