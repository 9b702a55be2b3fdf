import DataModel
import DynamoAPI
import GlobalReplication
import Placement
public import Primitives

extension TableRecord {
    private static let plainKind: UInt8 = 5
    /// Since format 12: the states of the capacities follow, the table's first.
    private static let capacityKind: UInt8 = 6
    /// Since format 14: its archive and its load follow those.
    private static let backupKind: UInt8 = 7
    /// Since format 15: the regions of a strong table follow those.
    private static let strongKind: UInt8 = 8
    /// Since format 17: a record of one of the other kinds follows, and then its sections.
    private static let sectionedKind: UInt8 = 9

    public func encode(into writer: inout ByteWriter) {
        guard self.hasSections else { return self.encodeBaseFields(into: &writer) }
        writer.writeU8(Self.sectionedKind)
        self.encodeBaseFields(into: &writer)
        self.encodeSections(into: &writer)
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind = try reader.readU8()
        let hasSections = kind == Self.sectionedKind
        let baseKind = hasSections ? try reader.readU8() : kind
        try self.init(kind: baseKind, decoding: &reader)
        if hasSections { try self.decodeSections(from: &reader) }
    }

    private func encodeBaseFields(into writer: inout ByteWriter) {
        let states = [self.options.capacity] + self.options.globals.map(\.capacity)
        var kind = states.allSatisfy(\.isEmpty) ? Self.plainKind : Self.capacityKind
        if self.usesBackups { kind = Self.backupKind }
        if self.isStrong { kind = Self.strongKind }
        writer.writeU8(kind)
        writer.writeVarint(self.id.number)
        writer.writeVarint(self.version)
        writer.writeString(self.name)
        writer.writeKeySchema(self.schema)
        writer.writeU16(UInt16(self.partitionCount))
        self.settings.encode(into: &writer)
        writer.writeU64(self.createdAt.nanoseconds)
        writer.writeU8(self.status.rawValue)
        writer.writeOptional(self.global) { $1.encode(into: &$0) }
        writer.writeOptional(self.backfillLostAt) { $1.encode(into: &$0) }
        self.options.encode(into: &writer)
        for state in states where kind >= Self.capacityKind { state.encode(into: &writer) }
        if kind >= Self.backupKind { self.options.encodeBackupState(into: &writer) }
        self.global?.strong?.encode(into: &writer)
    }

    private init(kind: UInt8, decoding reader: inout ByteReader) throws(DecodingError) {
        guard (Self.plainKind...Self.strongKind).contains(kind) else {
            throw DecodingError(offset: reader.offset)
        }
        self.id = TableID(try reader.readVarint())
        self.version = try reader.readVarint()
        self.name = try reader.readString()
        self.schema = try reader.readKeySchema()
        let partitionCount = Int(try reader.readU16())
        guard (1...PlacementLimits.partitionsPerTableMax).contains(partitionCount) else {
            throw DecodingError(offset: reader.offset)
        }
        self.partitionCount = partitionCount
        self.settings = try TableSettings(decoding: &reader)
        self.createdAt = try reader.readWallTime()
        self.status = try reader.readEnum()
        self.global = try reader.readBool() ? try GlobalTableState(decoding: &reader) : nil
        self.backfillLostAt = try reader.readBool() ? try HybridTimestamp(from: &reader) : nil
        self.options = try TableOptions(decoding: &reader)
        guard kind >= Self.capacityKind else { return }
        self.options.capacity = try CapacityState(decoding: &reader)
        for place in self.options.globals.indices {
            self.options.globals[place].capacity = try CapacityState(decoding: &reader)
        }
        if kind >= Self.backupKind { try self.options.decodeBackupState(from: &reader) }
        guard kind == Self.strongKind else { return }
        let strong = try MRSCRegions(decoding: &reader)
        self.global?.strong = strong
    }

    public var encoded: [UInt8] {
        var writer = ByteWriter(reserving: 256)
        self.encode(into: &writer)
        return writer.bytes
    }
}

extension TableSettings {
    public func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.billingMode.rawValue)
        writer.writeOptional(self.payPerRequestSince) { $0.writeU64($1.nanoseconds) }
        self.throughput.encode(into: &writer)
        writer.writeOptional(self.stream) { $1.encode(into: &$0) }
        writer.writeOptional(self.tableClass) { $0.writeU8($1.rawValue) }
        writer.writeBool(self.isDeletionProtected)
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.billingMode = try reader.readEnum()
        self.payPerRequestSince = try reader.readOptionalTime()
        self.throughput = try ProvisionedThroughput(decoding: &reader)
        self.stream = try reader.readBool() ? try StreamDescription(decoding: &reader) : nil
        self.tableClass = try reader.readBool() ? try reader.readEnum() as TableClass : nil
        self.isDeletionProtected = try reader.readBool()
    }
}

extension ByteWriter {
    mutating func writeKeySchema(_ schema: KeySchema) {
        self.writeKeyAttribute(schema.partitionKey)
        self.writeOptional(schema.sortKey) { $0.writeKeyAttribute($1) }
    }

    private mutating func writeKeyAttribute(_ attribute: KeyAttribute) {
        self.writeSizedBytes(attribute.name)
        switch attribute.type {
        case .string: self.writeU8(1)
        case .number: self.writeU8(2)
        case .binary: self.writeU8(3)
        }
    }
}

extension ByteReader {
    mutating func readKeySchema() throws(DecodingError) -> KeySchema {
        let partitionKey = try self.readKeyAttribute()
        let sortKey = try self.readBool() ? try self.readKeyAttribute() : nil
        return KeySchema(partitionKey: partitionKey, sortKey: sortKey)
    }

    private mutating func readKeyAttribute() throws(DecodingError) -> KeyAttribute {
        let name = try self.readSizedBytes()
        switch try self.readU8() {
        case 1: return KeyAttribute(name: name, type: .string)
        case 2: return KeyAttribute(name: name, type: .number)
        case 3: return KeyAttribute(name: name, type: .binary)
        default: throw DecodingError(offset: self.offset)
        }
    }
}
