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
        guard self.hasSections else { return self.encodeBase(into: &writer) }
        writer.u8(Self.sectionedKind)
        self.encodeBase(into: &writer)
        self.encodeSections(into: &writer)
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind = try reader.u8()
        let hasSections = kind == Self.sectionedKind
        let baseKind = hasSections ? try reader.u8() : kind
        try self.init(kind: baseKind, decoding: &reader)
        if hasSections { try self.decodeSections(from: &reader) }
    }

    private func encodeBase(into writer: inout ByteWriter) {
        let states = [self.options.capacity] + self.options.globals.map(\.capacity)
        var kind = states.allSatisfy(\.isEmpty) ? Self.plainKind : Self.capacityKind
        if self.usesBackups { kind = Self.backupKind }
        if self.isStrong { kind = Self.strongKind }
        writer.u8(kind)
        writer.varint(self.id.number)
        writer.varint(self.version)
        writer.string(self.name)
        writer.schema(self.schema)
        writer.u16(UInt16(self.partitionCount))
        self.settings.encode(into: &writer)
        writer.u64(self.createdAt.nanoseconds)
        writer.u8(self.status.rawValue)
        writer.optional(self.global) { $1.encode(into: &$0) }
        writer.optional(self.backfillLostAt) { $1.encode(into: &$0) }
        self.options.encode(into: &writer)
        for state in states where kind >= Self.capacityKind { state.encode(into: &writer) }
        if kind >= Self.backupKind { self.options.encodeBackups(into: &writer) }
        self.global?.strong?.encode(into: &writer)
    }

    private init(kind: UInt8, decoding reader: inout ByteReader) throws(DecodingError) {
        guard (Self.plainKind...Self.strongKind).contains(kind) else {
            throw DecodingError(offset: reader.offset)
        }
        self.id = TableID(try reader.varint())
        self.version = try reader.varint()
        self.name = try reader.string()
        self.schema = try reader.schema()
        let partitionCount = Int(try reader.u16())
        guard (1...PlacementLimits.partitionsPerTableMax).contains(partitionCount) else {
            throw DecodingError(offset: reader.offset)
        }
        self.partitionCount = partitionCount
        self.settings = try TableSettings(decoding: &reader)
        self.createdAt = try reader.time()
        self.status = try reader.enumCase()
        self.global = try reader.bool() ? try GlobalState(decoding: &reader) : nil
        self.backfillLostAt = try reader.bool() ? try HybridTimestamp(from: &reader) : nil
        self.options = try TableOptions(decoding: &reader)
        guard kind >= Self.capacityKind else { return }
        self.options.capacity = try CapacityState(decoding: &reader)
        for place in self.options.globals.indices {
            self.options.globals[place].capacity = try CapacityState(decoding: &reader)
        }
        if kind >= Self.backupKind { try self.options.restoreBackups(from: &reader) }
        guard kind == Self.strongKind else { return }
        let strong = try StrongRegions(decoding: &reader)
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
        writer.u8(self.billingMode.rawValue)
        writer.optional(self.payPerRequestSince) { $0.u64($1.nanoseconds) }
        self.throughput.encode(into: &writer)
        writer.optional(self.stream) { $1.encode(into: &$0) }
        writer.optional(self.tableClass) { $0.u8($1.rawValue) }
        writer.bool(self.isDeletionProtected)
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.billingMode = try reader.enumCase()
        self.payPerRequestSince = try reader.optionalTime()
        self.throughput = try ProvisionedThroughput(decoding: &reader)
        self.stream = try reader.bool() ? try StreamDescription(decoding: &reader) : nil
        self.tableClass = try reader.bool() ? try reader.enumCase() as TableClass : nil
        self.isDeletionProtected = try reader.bool()
    }
}

extension ByteWriter {
    mutating func schema(_ schema: KeySchema) {
        self.keyAttribute(schema.partitionKey)
        self.optional(schema.sortKey) { $0.keyAttribute($1) }
    }

    private mutating func keyAttribute(_ attribute: KeyAttribute) {
        self.block(attribute.name)
        switch attribute.type {
        case .string: self.u8(1)
        case .number: self.u8(2)
        case .binary: self.u8(3)
        }
    }
}

extension ByteReader {
    mutating func schema() throws(DecodingError) -> KeySchema {
        let partitionKey = try self.keyAttribute()
        let sortKey = try self.bool() ? try self.keyAttribute() : nil
        return KeySchema(partitionKey: partitionKey, sortKey: sortKey)
    }

    private mutating func keyAttribute() throws(DecodingError) -> KeyAttribute {
        let name = try self.block()
        switch try self.u8() {
        case 1: return KeyAttribute(name: name, type: .string)
        case 2: return KeyAttribute(name: name, type: .number)
        case 3: return KeyAttribute(name: name, type: .binary)
        default: throw DecodingError(offset: self.offset)
        }
    }
}
