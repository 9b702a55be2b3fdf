import Catalog
import GlobalReplication
import Primitives

extension GlobalTableSyncRequest {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .checkName(let call, let from, let table):
            writer.writeU8(1)
            writer.writeVarint(call)
            writer.writeU16(from.index)
            writer.writeString(table)
        case .state(let from, let record):
            writer.writeU8(2)
            writer.writeU16(from.index)
            writer.writeSizedBytes(record)
        case .confirmReplica(let call, let from, let table, let id):
            writer.writeU8(3)
            writer.writeVarint(call)
            writer.writeU16(from.index)
            writer.writeString(table)
            id.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.readU8() {
        case 1:
            self = .checkName(
                call: try reader.readVarint(),
                from: NodeID(try reader.readU16()),
                table: try reader.readString()
            )
        case 2:
            self = .state(from: NodeID(try reader.readU16()), record: try reader.readSizedBytes())
        case 3:
            self = .confirmReplica(
                call: try reader.readVarint(),
                from: NodeID(try reader.readU16()),
                table: try reader.readString(),
                try GlobalTableID(decoding: &reader)
            )
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension GlobalTableSyncResponse {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .nameChecked(let call, let exists):
            writer.writeU8(1)
            writer.writeVarint(call)
            writer.writeBool(exists)
        case .confirmed(let table, let id, let region, let version, let digest):
            writer.writeU8(2)
            writer.writeString(table)
            id.encode(into: &writer)
            writer.writeU8(region.rank)
            writer.writeVersionVector(version)
            writer.writeU64(digest)
        case .absent(let table, let id, let region, let listed):
            writer.writeU8(3)
            writer.writeString(table)
            id.encode(into: &writer)
            writer.writeU8(region.rank)
            listed.encode(into: &writer)
        case .present(let call, let record):
            writer.writeU8(4)
            writer.writeVarint(call)
            writer.writeOptional(record) { $0.writeSizedBytes($1) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind = try reader.readU8()
        guard kind == 2 || kind == 3 else {
            let call = try reader.readVarint()
            switch kind {
            case 1: self = .nameChecked(call: call, exists: try reader.readBool())
            case 4: self = .present(call: call, record: try reader.readOptionalBytes())
            default: throw DecodingError(offset: reader.offset)
            }
            return
        }
        let table = try reader.readString()
        let id = try GlobalTableID(decoding: &reader)
        let region = RegionID(try reader.readU8())
        if kind == 3 {
            self = .absent(table: table, id, region, listed: try HybridTimestamp(from: &reader))
        } else {
            self = .confirmed(
                table: table,
                id,
                region,
                try reader.readVersionVector(),
                digest: try reader.readU64()
            )
        }
    }
}
