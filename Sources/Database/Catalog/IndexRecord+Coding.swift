import DataModel
import DynamoAPI
import Primitives

extension IndexRecord {
    /// The id of the index that the command at `version` makes as its `ordinal`th, from one; table
    /// ids are versions alone.
    static func id(at version: UInt64, ordinal: Int) -> TableID {
        TableID(UInt64(ordinal) << 48 | version)
    }

    func encode(into writer: inout ByteWriter) {
        writer.varint(self.id.number)
        self.definition.encode(into: &writer)
        writer.u8(self.status.rawValue)
        writer.bool(self.isAdded)
        self.throughput.encode(into: &writer)
        writer.optional(self.onDemand) { $1.encode(into: &$0) }
        writer.optional(self.warm) { $1.encode(into: &$0) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let id = TableID(try reader.varint())
        self.init(definition: try IndexDefinition(from: &reader))
        self.id = id
        self.status = try reader.enumCase()
        self.isAdded = try reader.bool()
        self.throughput = try ProvisionedThroughput(decoding: &reader)
        self.onDemand = try reader.bool() ? try OnDemandThroughput(decoding: &reader) : nil
        self.warm = try reader.bool() ? try WarmThroughput(decoding: &reader) : nil
    }
}

extension ProvisionedThroughput {
    func encode(into writer: inout ByteWriter) {
        writer.varint(self.readUnits)
        writer.varint(self.writeUnits)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(readUnits: try reader.varint(), writeUnits: try reader.varint())
    }
}

extension OnDemandThroughput {
    func encode(into writer: inout ByteWriter) {
        for bound in [self.readUnitsMax, self.writeUnitsMax] {
            writer.optional(bound) { $0.varint(UInt64(max(0, $1))) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        if let bound = try reader.optionalVarint() { self.readUnitsMax = Int(clamping: bound) }
        if let bound = try reader.optionalVarint() { self.writeUnitsMax = Int(clamping: bound) }
    }
}

extension WarmThroughput {
    func encode(into writer: inout ByteWriter) {
        writer.varint(self.readUnits)
        writer.varint(self.writeUnits)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(readUnits: try reader.varint(), writeUnits: try reader.varint())
    }
}
