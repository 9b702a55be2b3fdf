import DataModel
import DynamoAPI
import Primitives

extension IndexRecord {
    /// Returns the ID of a new index from its command's version and its one-based ordinal.
    ///
    /// A table's ID is the version alone.
    static func makeID(version: UInt64, ordinal: Int) -> TableID {
        TableID(UInt64(ordinal) << 48 | version)
    }

    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.id.number)
        self.definition.encode(into: &writer)
        writer.writeU8(self.status.rawValue)
        writer.writeBool(self.isAdded)
        self.throughput.encode(into: &writer)
        writer.writeOptional(self.onDemand) { $1.encode(into: &$0) }
        writer.writeOptional(self.warm) { $1.encode(into: &$0) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let id = TableID(try reader.readVarint())
        self.init(definition: try IndexDefinition(from: &reader))
        self.id = id
        self.status = try reader.readEnum()
        self.isAdded = try reader.readBool()
        self.throughput = try ProvisionedThroughput(decoding: &reader)
        self.onDemand = try reader.readBool() ? try OnDemandThroughput(decoding: &reader) : nil
        self.warm = try reader.readBool() ? try WarmThroughput(decoding: &reader) : nil
    }
}

extension ProvisionedThroughput {
    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.readUnits)
        writer.writeVarint(self.writeUnits)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(readUnits: try reader.readVarint(), writeUnits: try reader.readVarint())
    }
}

extension OnDemandThroughput {
    func encode(into writer: inout ByteWriter) {
        for bound in [self.readUnitsMax, self.writeUnitsMax] {
            writer.writeOptional(bound) { $0.writeVarint(UInt64(max(0, $1))) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        if let bound = try reader.readOptionalVarint() { self.readUnitsMax = Int(clamping: bound) }
        if let bound = try reader.readOptionalVarint() { self.writeUnitsMax = Int(clamping: bound) }
    }
}

extension WarmThroughput {
    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.readUnits)
        writer.writeVarint(self.writeUnits)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(readUnits: try reader.readVarint(), writeUnits: try reader.readVarint())
    }
}
