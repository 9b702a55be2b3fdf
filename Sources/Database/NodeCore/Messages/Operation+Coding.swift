import DataModel
public import DynamoAPI
public import Primitives

/// The binary encoding of forwarded single-partition operations, which only the first node parses.
///
/// Table and stream operations, and requests with legacy (pre-expression) parameters, are forwarded
/// as the client sent them. The first byte distinguishes the two forms: a verbatim request starts
/// with a letter.
extension Operation {
    private static let writeTag: UInt8 = 1
    private static let getTag: UInt8 = 2
    private static let queryTag: UInt8 = 3

    /// Whether the operation is forwarded as the client sent it.
    public var isForwardedVerbatim: Bool {
        switch self {
        case .write(let write): !write.isEncodable
        case .getItem(let request): request.attributesToGet != nil
        case .query(let request): !request.isEncodable
        case .table, .stream, .load: true
        // The receiving node coordinates these and sends out only their parts.
        case .scan, .batchGetItem, .batchWriteItem, .transactGetItems, .transactWriteItems,
            .statement, .immediate, .searchVectors:
            false
        }
    }

    /// Encodes the operation, or returns nil if it is forwarded verbatim or never forwarded.
    public func encoded() -> [UInt8]? {
        guard !self.isForwardedVerbatim else { return nil }
        var writer = ByteWriter(reserving: 1_024)
        switch self {
        case .write(let write):
            writer.u8(Self.writeTag)
            write.encode(into: &writer)
        case .getItem(let request):
            writer.u8(Self.getTag)
            request.encode(into: &writer)
        case .query(let request):
            writer.u8(Self.queryTag)
            request.encode(into: &writer)
        default: return nil
        }
        return writer.bytes
    }

    /// Decodes an operation, or returns nil for a verbatim client request.
    public init?(decoding bytes: [UInt8]) throws(DecodingError) {
        guard let kind = bytes.first, kind <= Self.queryTag else { return nil }
        var reader = ByteReader(bytes)
        _ = try reader.u8()
        switch kind {
        case Self.writeTag: self = .write(try ItemWrite(decoding: &reader))
        case Self.getTag: self = .getItem(try GetItemRequest(decoding: &reader))
        case Self.queryTag: self = .query(try QueryRequest(decoding: &reader))
        default: return nil
        }
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }
}

extension GetItemRequest {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.string(self.table)
        writer.block(self.key.bytes)
        writer.bool(self.consistentRead)
        writer.optional(self.projection) { $0.block($1) }
        self.bindings.encode(into: &writer)
        writer.u8(self.returnConsumedCapacity.rawValue)
        writer.bool(self.isStatement)
        writer.bool(self.reportsVersions)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(table: try reader.string(), key: try reader.item())
        self.consistentRead = try reader.bool()
        self.projection = try reader.optionalBlock()
        self.bindings = try ExpressionBindings(decoding: &reader)
        self.returnConsumedCapacity = try reader.enumCase()
        self.isStatement = try reader.bool()
        self.reportsVersions = try reader.bool()
    }
}

extension QueryRequest {
    fileprivate var isEncodable: Bool {
        self.keyCondition != nil && self.queryFilter == nil && self.attributesToGet == nil
    }

    fileprivate func encode(into writer: inout ByteWriter) {
        writer.string(self.table)
        writer.optional(self.index) { $0.string($1) }
        writer.block(self.keyCondition ?? [])
        writer.optional(self.filter) { $0.block($1) }
        writer.optional(self.projection) { $0.block($1) }
        self.bindings.encode(into: &writer)
        writer.optional(self.select) { $0.u8($1.rawValue) }
        writer.optional(self.limit) { $0.varint(UInt64($1)) }
        writer.bool(self.scansForward)
        writer.optional(self.exclusiveStartKey) { $0.block($1.bytes) }
        writer.bool(self.consistentRead)
        writer.u8(self.returnConsumedCapacity.rawValue)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let table = try reader.string()
        let index = try reader.bool() ? try reader.string() : nil
        self.init(table: table, keyCondition: try reader.block())
        self.index = index
        self.filter = try reader.optionalBlock()
        self.projection = try reader.optionalBlock()
        self.bindings = try ExpressionBindings(decoding: &reader)
        self.select = try reader.bool() ? try reader.enumCase() : nil
        self.limit = try reader.bool() ? Int(clamping: try reader.varint()) : nil
        self.scansForward = try reader.bool()
        self.exclusiveStartKey = try reader.optionalItem()
        self.consistentRead = try reader.bool()
        self.returnConsumedCapacity = try reader.enumCase()
    }
}

extension ForwardedResponse {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .http(let status, let fields, let body):
            writer.u8(1)
            writer.u16(status)
            writer.block(fields)
            writer.block(body)
        case .notLeader(let hint):
            writer.u8(2)
            writer.optional(hint) { $0.u16($1.index) }
        case .success(let response):
            writer.u8(3)
            response.encode(into: &writer)
        case .failure(let error):
            if let throttle = error.throttling {
                writer.u8(5)
                return throttle.encode(into: &writer)
            }
            writer.u8(4)
            error.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.u8() {
        case 1:
            self = .http(
                status: try reader.u16(),
                fields: try reader.block(),
                body: try reader.block()
            )
        case 2: self = .notLeader(hint: try reader.optionalNode())
        case 3: self = .success(try OperationResponse(decoding: &reader))
        case 4: self = .failure(try ServiceError(decoding: &reader))
        case 5: self = .failure(ServiceError(try Throttle(decoding: &reader)))
        default: throw DecodingError(offset: reader.offset)
        }
    }
}

/// The encoding of forwarded writes.
extension ItemWrite {
    /// Whether the write is free of legacy parameters, which this encoding does not support.
    var isEncodable: Bool { self.options.expected == nil && self.attributeUpdates.isEmpty }

    /// Encodes the write; the fingerprint of an idempotency token also hashes these bytes.
    func encode(into writer: inout ByteWriter) {
        writer.string(self.table)
        switch self.action {
        case .put(let item):
            writer.u8(1)
            writer.block(item.bytes)
        case .update(let key, let update):
            writer.u8(2)
            writer.block(key.bytes)
            writer.optional(update) { $0.block($1) }
        case .delete(let key):
            writer.u8(3)
            writer.block(key.bytes)
        case .check(let key):
            writer.u8(4)
            writer.block(key.bytes)
        }
        self.options.encode(into: &writer)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let table = try reader.string()
        let kind = try reader.u8()
        let item = try reader.item()
        switch kind {
        case 1: self.init(table: table, action: .put(item))
        case 2: self.init(table: table, action: .update(key: item, try reader.optionalBlock()))
        case 3: self.init(table: table, action: .delete(key: item))
        case 4: self.init(table: table, action: .check(key: item))
        default: throw DecodingError(offset: reader.offset)
        }
        self.options = try ItemWriteOptions(decoding: &reader)
    }
}

extension ItemWriteOptions {
    private static let returnsItem: UInt8 = 1
    private static let returnsSize: UInt8 = 2
    private static let returnsVersions: UInt8 = 4
    private static let namesTable: UInt8 = 8

    fileprivate func encode(into writer: inout ByteWriter) {
        writer.optional(self.condition) { $0.block($1) }
        self.bindings.encode(into: &writer)
        writer.u8(self.returnValues.rawValue)
        writer.u8(self.returnConsumedCapacity.rawValue)
        var options: UInt8 = 0
        if self.returnsItemOnConditionFailure { options |= Self.returnsItem }
        if self.returnsCollectionSize { options |= Self.returnsSize }
        if self.reportsVersions { options |= Self.returnsVersions }
        if self.table != nil { options |= Self.namesTable }
        writer.u8(options)
        if let table { writer.u64(table.number) }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.condition = try reader.optionalBlock()
        self.bindings = try ExpressionBindings(decoding: &reader)
        self.returnValues = try reader.enumCase()
        self.returnConsumedCapacity = try reader.enumCase()
        let options = try reader.u8()
        self.returnsItemOnConditionFailure = options & Self.returnsItem != 0
        self.returnsCollectionSize = options & Self.returnsSize != 0
        self.reportsVersions = options & Self.returnsVersions != 0
        if options & Self.namesTable != 0 { self.table = TableID(try reader.u64()) }
    }
}

extension ExpressionBindings {
    func encode(into writer: inout ByteWriter) {
        writer.bool(self.isFromStatement)
        // Sort, so that the encoding does not depend on the order in the request.
        let names = self.names?.sorted { ByteOrder.isLess($0.placeholder, $1.placeholder) }
        writer.optional(names) { writer, names in
            writer.varint(UInt64(names.count))
            for binding in names {
                writer.block(binding.placeholder)
                writer.block(binding.name)
            }
        }
        writer.optional(self.values) { writer, values in
            var map = AttributeMap()
            for binding in values { map[binding.placeholder] = binding.value }
            writer.block(Item(map).bytes)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.isFromStatement = try reader.bool()
        if try reader.bool() {
            var names: [NameBinding] = []
            for _ in 0..<(try reader.count()) {
                let placeholder = try reader.block()
                names.append(NameBinding(placeholder: placeholder, name: try reader.block()))
            }
            self.names = names
        }
        if try reader.bool() {
            let values = try reader.item().unpacked()
            self.values = values.entries.map {
                ValueBinding(placeholder: $0.name, value: $0.value)
            }
        }
    }
}
