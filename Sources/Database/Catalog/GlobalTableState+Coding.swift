import DynamoAPI
public import GlobalReplication
public import Primitives

extension GlobalTableID {
    public func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.region.rank)
        writer.writeVarint(self.table.number)
        writer.writeU64(self.createdAt.nanoseconds)
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            region: RegionID(try reader.readU8()),
            table: TableID(try reader.readVarint()),
            createdAt: try reader.readWallTime()
        )
    }
}

extension GlobalTableState {
    public func encode(into writer: inout ByteWriter) {
        self.id.encode(into: &writer)
        writer.writeVersionVector(self.version)
        writer.writeList(self.replicas) { $1.encode(into: &$0) }
        writer.writeVarint(self.repairCount)
        writer.writeList(self.changes) { writer, change in
            change.part.encode(into: &writer)
            change.timestamp.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.id = try GlobalTableID(decoding: &reader)
        self.version = try reader.readVersionVector()
        self.replicas = try reader.readList(Replica.init(decoding:))
        self.repairCount = try reader.readVarint()
        self.changes = try reader.readList { reader throws(DecodingError) in
            SettingChange(
                part: try ReplicatedTableSetting(decoding: &reader),
                timestamp: try HybridTimestamp(from: &reader)
            )
        }
    }
}

extension GlobalTableState.Replica {
    /// The flag that marks a following denial time, since format 15.
    private static let deniedBit: UInt8 = 2
    private static let lostBit: UInt8 = 4

    public func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.region.rank)
        writer.writeU8(self.status.rawValue)
        writer.writeU8(self.backfillSource.rank)
        self.joined.encode(into: &writer)
        writer.writeBool(self.isBackfilled)
        let denial = self.deniedSince == nil ? 0 : Self.deniedBit
        let phase = self.disassociation?.rawValue ?? 0
        writer.writeU8(
            (self.isProtected ? 1 : 0) | denial | (self.isLost ? Self.lostBit : 0) | phase
        )
        if let since = self.deniedSince { writer.writeU64(since.nanoseconds) }
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            region: RegionID(try reader.readU8()),
            status: try reader.readEnum(),
            backfillSource: RegionID(try reader.readU8()),
            joined: try HybridTimestamp(from: &reader),
            isBackfilled: try reader.readBool()
        )
        let flags = try reader.readU8()
        // Since format 17, the higher bits hold the phase of a disassociation.
        let phase = flags & ~(2 * Self.lostBit - 1)
        self.disassociation = DisassociationPhase(rawValue: phase)
        guard phase == 0 || self.disassociation != nil else {
            throw DecodingError(offset: reader.offset)
        }
        self.isProtected = flags & 1 != 0
        self.isLost = flags & Self.lostBit != 0
        if flags & Self.deniedBit != 0 { self.deniedSince = try reader.readWallTime() }
    }
}

extension ReplicatedTableSetting {
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .replica(let region):
            writer.writeU8(1)
            writer.writeU8(region.rank)
        case .capacity: writer.writeU8(2)
        case .stream: writer.writeU8(3)
        case .tableClass: writer.writeU8(4)
        case .encryption: writer.writeU8(5)
        case .timeToLive: writer.writeU8(6)
        case .repair: writer.writeU8(8)
        case .index(let name):
            writer.writeU8(7)
            writer.writeString(name)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.readU8() {
        case 1: self = .replica(RegionID(try reader.readU8()))
        case 2: self = .capacity
        case 3: self = .stream
        case 4: self = .tableClass
        case 5: self = .encryption
        case 6: self = .timeToLive
        case 8: self = .repair
        case 7: self = .index(try reader.readString())
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension ByteWriter {
    public mutating func writeVersionVector(_ version: VersionVector) {
        version.timestamp.encode(into: &self)
        version.encodeOtherRegions(into: &self)
    }
}

extension ByteReader {
    public mutating func readVersionVector() throws(DecodingError) -> VersionVector {
        try VersionVector(timestamp: try HybridTimestamp(from: &self), othersFrom: &self)
    }
}
