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
            writer.u8(1)
            writer.optional(found.item) { $0.block($1.bytes) }
            found.consumed.encode(into: &writer)
        case .itemChanged(let changed):
            writer.u8(2)
            writer.optional(changed.attributes) { $0.block($1.bytes) }
            changed.consumed.encode(into: &writer)
        case .page(let page):
            writer.u8(3)
            writer.varint(UInt64(page.items?.count ?? 0))
            for item in page.items ?? [] { writer.block(item.bytes) }
            writer.varint(UInt64(page.scannedCount))
            writer.varint(UInt64(page.scannedBytes))
            writer.optional(page.lastEvaluatedKey) { $0.block($1.bytes) }
            page.consumed.encode(into: &writer)
        default: preconditionFailure("no node is asked for this")
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            self = .getItem(
                GetItemResponse(
                    item: try reader.optionalItem(),
                    consumed: try ConsumedCapacity?(decoding: &reader)
                )
            )
        case 2:
            self = .itemChanged(
                ItemChangedResponse(
                    attributes: try reader.optionalItem(),
                    consumed: try ConsumedCapacity?(decoding: &reader)
                )
            )
        case 3:
            var items: [Item] = []
            for _ in 0..<(try reader.count()) { items.append(try reader.item()) }
            let (scannedCount, scannedBytes) = (try reader.boundedInt(), try reader.boundedInt())
            var page = PageResponse(
                items: items,
                count: items.count,
                scannedCount: scannedCount,
                lastEvaluatedKey: try reader.optionalItem(),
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
        writer.u8(self.kind.rawValue)
        writer.string(self.message)
        writer.optional(self.item) { $0.block($1.bytes) }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(try reader.enumCase(), try reader.string(), item: try reader.optionalItem())
    }
}

extension ConsumedCapacity? {
    /// Replaces the flag `reportsTableShare`, which it implies, when vector indexes follow.
    private static let vectorsTag: UInt8 = 140

    fileprivate func encode(into writer: inout ByteWriter) {
        writer.optional(self) { writer, consumed in
            writer.string(consumed.table)
            writer.varint(UInt64(consumed.halfUnits))
            if consumed.vectors.isEmpty {
                writer.bool(consumed.reportsTableShare)
            } else {
                writer.u8(Self.vectorsTag)
                writer.list(consumed.vectors) { writer, share in
                    writer.string(share.index)
                    writer.varint(UInt64(share.bytes))
                }
            }
            writer.optional(consumed.tableHalfUnits) { $0.varint(UInt64($1)) }
            for shares in [consumed.locals, consumed.globals] {
                writer.varint(UInt64(shares.count))
                for share in shares {
                    writer.string(share.index)
                    writer.varint(UInt64(share.halfUnits))
                }
            }
        }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        guard try reader.bool() else {
            self = nil
            return
        }
        let (table, halfUnits, tag) = (try reader.string(), try reader.boundedInt(), try reader.u8())
        guard tag <= 1 || tag == Self.vectorsTag else { throw DecodingError(offset: reader.offset) }
        var consumed = ConsumedCapacity(
            table: table,
            halfUnits: halfUnits,
            reportsTableShare: tag > 0
        )
        if tag == Self.vectorsTag {
            consumed.vectors = try reader.list { reader throws(DecodingError) in
                VectorWriteCapacity(index: try reader.string(), bytes: try reader.boundedInt())
            }
        }
        if try reader.bool() { consumed.tableHalfUnits = try reader.boundedInt() }
        consumed.locals = try Self.shares(&reader)
        consumed.globals = try Self.shares(&reader)
        self = consumed
    }

    private static func shares(
        _ reader: inout ByteReader
    ) throws(DecodingError) -> [IndexCapacity] {
        var shares: [IndexCapacity] = []
        for _ in 0..<(try reader.count()) {
            shares.append(IndexCapacity(index: try reader.string(), halfUnits: try reader.boundedInt()))
        }
        return shares
    }
}
