import DataModel
import DynamoAPI
import Primitives

/// Converts an outcome for a node that combines several responses.
extension ForwardedResponse {
    init(_ reply: OperationOutcome) {
        switch reply {
        case .success(let response, _): self = .success(response)
        case .failure(let error): self = .failure(error)
        case .notLeader(let hint): self = .notLeader(hint: hint)
        case .relayed(let status, let fields, let body):
            self = .http(status: status, fields: fields, body: body)
        }
    }
}

extension Operation {
    /// Whether this GetItem stands for a client's statement; running statements never issue one.
    var isStatement: Bool {
        if case .getItem(let request) = self { request.isStatement } else { false }
    }
}

/// The encoding of the responses that PartiQL statements need from other nodes.
extension OperationResponse {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .getItem(let found):
            writer.writeU8(1)
            writer.writeOptional(found.item) { $0.writeSizedBytes($1.bytes) }
            found.consumed.encode(into: &writer)
        case .itemChanged(let changed):
            writer.writeU8(2)
            writer.writeOptional(changed.attributes) { $0.writeSizedBytes($1.bytes) }
            changed.consumed.encode(into: &writer)
        case .page(let page):
            writer.writeU8(3)
            writer.writeVarint(UInt64(page.items?.count ?? 0))
            for item in page.items ?? [] { writer.writeSizedBytes(item.bytes) }
            writer.writeVarint(UInt64(page.scannedCount))
            writer.writeVarint(UInt64(page.scannedBytes))
            writer.writeOptional(page.lastEvaluatedKey) { $0.writeSizedBytes($1.bytes) }
            page.consumed.encode(into: &writer)
        default: preconditionFailure("no node is asked for this")
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.readU8() {
        case 1:
            self = .getItem(
                GetItemResponse(
                    item: try reader.readOptionalItem(),
                    consumed: try ConsumedCapacity?(decoding: &reader)
                )
            )
        case 2:
            self = .itemChanged(
                ItemChangedResponse(
                    attributes: try reader.readOptionalItem(),
                    consumed: try ConsumedCapacity?(decoding: &reader)
                )
            )
        case 3:
            var items: [Item] = []
            for _ in 0..<(try reader.readCount()) { items.append(try reader.readItem()) }
            let (scannedCount, scannedBytes) = (
                try reader.readBoundedInt(), try reader.readBoundedInt()
            )
            var page = PageResponse(
                items: items,
                count: items.count,
                scannedCount: scannedCount,
                lastEvaluatedKey: try reader.readOptionalItem(),
                consumed: try ConsumedCapacity?(decoding: &reader)
            )
            page.scannedBytes = scannedBytes
            self = .page(page)
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

extension ServiceError {
    /// Encodes the error without the fields that only transactions and histories use.
    func encode(into writer: inout ByteWriter) {
        writer.writeU8(self.kind.rawValue)
        writer.writeString(self.message)
        writer.writeOptional(self.item) { $0.writeSizedBytes($1.bytes) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            try reader.readEnum(),
            try reader.readString(),
            item: try reader.readOptionalItem()
        )
    }
}

extension ConsumedCapacity? {
    /// Replaces the flag `reportsTableShare`, which it implies, when vector indexes follow.
    private static let vectorsTag: UInt8 = 140

    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeOptional(self) { writer, consumed in
            writer.writeString(consumed.table)
            writer.writeVarint(UInt64(consumed.halfUnits))
            if consumed.vectors.isEmpty {
                writer.writeBool(consumed.reportsTableShare)
            } else {
                writer.writeU8(Self.vectorsTag)
                writer.writeList(consumed.vectors) { writer, share in
                    writer.writeString(share.index)
                    writer.writeVarint(UInt64(share.bytes))
                }
            }
            writer.writeOptional(consumed.tableHalfUnits) { $0.writeVarint(UInt64($1)) }
            for shares in [consumed.locals, consumed.globals] {
                writer.writeVarint(UInt64(shares.count))
                for share in shares {
                    writer.writeString(share.index)
                    writer.writeVarint(UInt64(share.halfUnits))
                }
            }
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        guard try reader.readBool() else {
            self = nil
            return
        }
        let (table, halfUnits, tag) = (
            try reader.readString(), try reader.readBoundedInt(), try reader.readU8()
        )
        guard tag <= 1 || tag == Self.vectorsTag else { throw DecodingError(offset: reader.offset) }
        var consumed = ConsumedCapacity(
            table: table,
            halfUnits: halfUnits,
            reportsTableShare: tag > 0
        )
        if tag == Self.vectorsTag {
            consumed.vectors = try reader.readList { reader throws(DecodingError) in
                VectorWriteCapacity(
                    index: try reader.readString(),
                    bytes: try reader.readBoundedInt()
                )
            }
        }
        if try reader.readBool() { consumed.tableHalfUnits = try reader.readBoundedInt() }
        consumed.locals = try Self.decodeIndexCapacities(&reader)
        consumed.globals = try Self.decodeIndexCapacities(&reader)
        self = consumed
    }

    private static func decodeIndexCapacities(
        _ reader: inout ByteReader
    ) throws(DecodingError) -> [IndexCapacity] {
        var shares: [IndexCapacity] = []
        for _ in 0..<(try reader.readCount()) {
            shares.append(
                IndexCapacity(
                    index: try reader.readString(),
                    halfUnits: try reader.readBoundedInt()
                )
            )
        }
        return shares
    }
}
