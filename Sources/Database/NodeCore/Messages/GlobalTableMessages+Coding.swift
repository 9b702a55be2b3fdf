import Catalog
import GlobalReplication
import Primitives

extension GlobalTableSyncRequest {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .checkName(let call, let from, let table):
            writer.u8(1)
            writer.varint(call)
            writer.u16(from.index)
            writer.string(table)
        case .state(let from, let record):
            writer.u8(2)
            writer.u16(from.index)
            writer.block(record)
        case .confirmReplica(let call, let from, let table, let id):
            writer.u8(3)
            writer.varint(call)
            writer.u16(from.index)
            writer.string(table)
            id.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            self = .checkName(
                call: try reader.varint(),
                from: NodeID(try reader.u16()),
                table: try reader.string()
            )
        case 2: self = .state(from: NodeID(try reader.u16()), record: try reader.block())
        case 3:
            self = .confirmReplica(
                call: try reader.varint(),
                from: NodeID(try reader.u16()),
                table: try reader.string(),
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
            writer.u8(1)
            writer.varint(call)
            writer.bool(exists)
        case .confirmed(let table, let id, let region, let version, let digest):
            writer.u8(2)
            writer.string(table)
            id.encode(into: &writer)
            writer.u8(region.rank)
            writer.version(version)
            writer.u64(digest)
        case .absent(let table, let id, let region, let listed):
            writer.u8(3)
            writer.string(table)
            id.encode(into: &writer)
            writer.u8(region.rank)
            listed.encode(into: &writer)
        case .present(let call, let record):
            writer.u8(4)
            writer.varint(call)
            writer.optional(record) { $0.block($1) }
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let kind = try reader.u8()
        guard kind == 2 || kind == 3 else {
            let call = try reader.varint()
            switch kind {
            case 1: self = .nameChecked(call: call, exists: try reader.bool())
            case 4: self = .present(call: call, record: try reader.optionalBlock())
            default: throw DecodingError(offset: reader.offset)
            }
            return
        }
        let table = try reader.string()
        let id = try GlobalTableID(decoding: &reader)
        let region = RegionID(try reader.u8())
        if kind == 3 {
            self = .absent(table: table, id, region, listed: try HybridTimestamp(from: &reader))
        } else {
            self = .confirmed(
                table: table,
                id,
                region,
                try reader.version(),
                digest: try reader.u64()
            )
        }
    }
}
