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
            writer.writeU8(Self.writeTag)
            write.encode(into: &writer)
        case .getItem(let request):
            writer.writeU8(Self.getTag)
            request.encode(into: &writer)
        case .query(let request):
            writer.writeU8(Self.queryTag)
            request.encode(into: &writer)
        default: return nil
        }
        return writer.bytes
    }

    /// Decodes an operation, or returns nil for a verbatim client request.
    public init?(decoding bytes: [UInt8]) throws(DecodingError) {
        guard let kind = bytes.first, kind <= Self.queryTag else { return nil }
        var reader = ByteReader(bytes)
        _ = try reader.readU8()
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
        writer.writeString(self.table)
        writer.writeSizedBytes(self.key.bytes)
        writer.writeBool(self.consistentRead)
        writer.writeOptional(self.projection) { $0.writeSizedBytes($1) }
        self.bindings.encode(into: &writer)
        writer.writeU8(self.returnConsumedCapacity.rawValue)
        writer.writeBool(self.isStatement)
        writer.writeBool(self.reportsVersions)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(table: try reader.readString(), key: try reader.readItem())
        self.consistentRead = try reader.readBool()
        self.projection = try reader.readOptionalBytes()
        self.bindings = try ExpressionBindings(decoding: &reader)
        self.returnConsumedCapacity = try reader.readEnum()
        self.isStatement = try reader.readBool()
        self.reportsVersions = try reader.readBool()
    }
}

extension QueryRequest {
    fileprivate var isEncodable: Bool {
        self.keyCondition != nil && self.queryFilter == nil && self.attributesToGet == nil
    }

    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeString(self.table)
        writer.writeOptional(self.index) { $0.writeString($1) }
        writer.writeSizedBytes(self.keyCondition ?? [])
        writer.writeOptional(self.filter) { $0.writeSizedBytes($1) }
        writer.writeOptional(self.projection) { $0.writeSizedBytes($1) }
        self.bindings.encode(into: &writer)
        writer.writeOptional(self.select) { $0.writeU8($1.rawValue) }
        writer.writeOptional(self.limit) { $0.writeVarint(UInt64($1)) }
        writer.writeBool(self.scansForward)
        writer.writeOptional(self.exclusiveStartKey) { $0.writeSizedBytes($1.bytes) }
        writer.writeBool(self.consistentRead)
        writer.writeU8(self.returnConsumedCapacity.rawValue)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let table = try reader.readString()
        let index = try reader.readBool() ? try reader.readString() : nil
        self.init(table: table, keyCondition: try reader.readSizedBytes())
        self.index = index
        self.filter = try reader.readOptionalBytes()
        self.projection = try reader.readOptionalBytes()
        self.bindings = try ExpressionBindings(decoding: &reader)
        self.select = try reader.readBool() ? try reader.readEnum() : nil
        self.limit = try reader.readBool() ? Int(clamping: try reader.readVarint()) : nil
        self.scansForward = try reader.readBool()
        self.exclusiveStartKey = try reader.readOptionalItem()
        self.consistentRead = try reader.readBool()
        self.returnConsumedCapacity = try reader.readEnum()
    }
}

extension ForwardedResponse {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .http(let status, let fields, let body):
            writer.writeU8(1)
            writer.writeU16(status)
            writer.writeSizedBytes(fields)
            writer.writeSizedBytes(body)
        case .notLeader(let hint):
            writer.writeU8(2)
            writer.writeOptional(hint) { $0.writeU16($1.index) }
        case .success(let response):
            writer.writeU8(3)
            response.encode(into: &writer)
        case .failure(let error):
            if let throttle = error.throttling {
                writer.writeU8(5)
                return throttle.encode(into: &writer)
            }
            writer.writeU8(4)
            error.encode(into: &writer)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        switch try reader.readU8() {
        case 1:
            self = .http(
                status: try reader.readU16(),
                fields: try reader.readSizedBytes(),
                body: try reader.readSizedBytes()
            )
        case 2: self = .notLeader(hint: try reader.readOptionalNodeID())
        case 3: self = .success(try OperationResponse(decoding: &reader))
        case 4: self = .failure(try ServiceError(decoding: &reader))
        case 5: self = .failure(ServiceError(try ThrottlingReason(decoding: &reader)))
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
        writer.writeString(self.table)
        switch self.action {
        case .put(let item):
            writer.writeU8(1)
            writer.writeSizedBytes(item.bytes)
        case .update(let key, let update):
            writer.writeU8(2)
            writer.writeSizedBytes(key.bytes)
            writer.writeOptional(update) { $0.writeSizedBytes($1) }
        case .delete(let key):
            writer.writeU8(3)
            writer.writeSizedBytes(key.bytes)
        case .check(let key):
            writer.writeU8(4)
            writer.writeSizedBytes(key.bytes)
        }
        self.options.encode(into: &writer)
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        let table = try reader.readString()
        let kind = try reader.readU8()
        let item = try reader.readItem()
        switch kind {
        case 1: self.init(table: table, action: .put(item))
        case 2: self.init(table: table, action: .update(key: item, try reader.readOptionalBytes()))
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
        writer.writeOptional(self.condition) { $0.writeSizedBytes($1) }
        self.bindings.encode(into: &writer)
        writer.writeU8(self.returnValues.rawValue)
        writer.writeU8(self.returnConsumedCapacity.rawValue)
        var options: UInt8 = 0
        if self.returnsItemOnConditionFailure { options |= Self.returnsItem }
        if self.returnsCollectionSize { options |= Self.returnsSize }
        if self.reportsVersions { options |= Self.returnsVersions }
        if self.table != nil { options |= Self.namesTable }
        writer.writeU8(options)
        if let table { writer.writeU64(table.number) }
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.condition = try reader.readOptionalBytes()
        self.bindings = try ExpressionBindings(decoding: &reader)
        self.returnValues = try reader.readEnum()
        self.returnConsumedCapacity = try reader.readEnum()
        let options = try reader.readU8()
        self.returnsItemOnConditionFailure = options & Self.returnsItem != 0
        self.returnsCollectionSize = options & Self.returnsSize != 0
        self.reportsVersions = options & Self.returnsVersions != 0
        if options & Self.namesTable != 0 { self.table = TableID(try reader.readU64()) }
    }
}

extension ExpressionBindings {
    func encode(into writer: inout ByteWriter) {
        writer.writeBool(self.isFromStatement)
        // Sort, so that the encoding does not depend on the order in the request.
        let names = self.names?.sorted { ByteComparison.isLess($0.placeholder, $1.placeholder) }
        writer.writeOptional(names) { writer, names in
            writer.writeVarint(UInt64(names.count))
            for binding in names {
                writer.writeSizedBytes(binding.placeholder)
                writer.writeSizedBytes(binding.name)
            }
        }
        writer.writeOptional(self.values) { writer, values in
            var map = AttributeMap()
            for binding in values { map[binding.placeholder] = binding.value }
            writer.writeSizedBytes(Item(map).bytes)
        }
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init()
        self.isFromStatement = try reader.readBool()
        if try reader.readBool() {
            var names: [NameBinding] = []
            for _ in 0..<(try reader.readCount()) {
                let placeholder = try reader.readSizedBytes()
                names.append(
                    NameBinding(placeholder: placeholder, name: try reader.readSizedBytes())
                )
            }
            self.names = names
        }
        if try reader.readBool() {
            let values = try reader.readItem().unpacked()
            self.values = values.entries.map {
                ValueBinding(placeholder: $0.name, value: $0.value)
            }
        }
    }
}
