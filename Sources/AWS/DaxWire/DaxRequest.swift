public import DataModel
public import DynamoAPI

/// What a client of DAX asks of a node.
public enum DaxRequest {
    case endpoints
    case keySchema(table: String)
    /// About a list of attributes: the whole answer.
    case answered([UInt8])
    case call(DaxCall)

    /// Reads a message that ``DaxFramer`` has cut out.
    ///
    /// - Throws: `requestedResourceNotFound` for a table whose key `schema` does not know, and
    ///   `unknownList`; after these two a host may learn more and try again.
    public static func read(
        _ message: UnsafeRawBufferPointer,
        _ lists: AttributeLists,
        schema: (String) -> KeySchema?
    ) throws(ServiceError) -> DaxRequest {
        var cursor = CBORCursor(message)
        let method = try DaxMethod(&cursor)
        var answer = CBORWriter()
        switch method {
        case .endpoints: return .endpoints
        case .defineKeySchema: return .keySchema(table: try cursor.table(.bytes))
        case .defineAttributeList:
            let list = try lists.list(cursor.int())
            answer.begin(.array, 0)
            answer.begin(.array, try AttributeLists.count(of: list))
            return .answered(answer.bytes + list)
        case .defineAttributeListId:
            var (count, list) = (try cursor.begin(.array), CBORWriter())
            while cursor.goesOn(&count) {
                let name = Array(try cursor.string(.text))
                list.string(.text, name, name.indices)
            }
            // No item has such names, and lists are kept for ever.
            guard list.bytes.count <= 2 * ItemLimits.itemBytesMax else { throw .itemTooLarge }
            answer.begin(.array, 0)
            answer.int(
                try list.bytes.reading { (bytes) throws(ServiceError) in
                    try lists.number(of: bytes)
                }
            )
            return .answered(answer.bytes)
        default:
            var reader = CallReader(cursor, lists)
            let operation = try reader.operation(method, schema)
            return .call(DaxCall(operation: operation, parts: reader.parts))
        }
    }

    /// All tables of an operation on items, so that their keys can be found at one go.
    public static func tables(in message: UnsafeRawBufferPointer) throws(ServiceError) -> [String] {
        var cursor = CBORCursor(message)
        let method = try DaxMethod(&cursor)
        let isBatch = method == .batchGetItem || method == .batchWriteItem
        guard isBatch || method == .transactGetItems || method == .transactWriteItems else {
            return [try cursor.table(.bytes)]
        }
        if method == .transactWriteItems { try cursor.skip() }
        var (count, tables) = (try cursor.begin(isBatch ? .map : .array), [String]())
        while cursor.goesOn(&count) {
            let table = try cursor.table(isBatch ? .text : .bytes)
            if !tables.contains(table) { tables.append(table) }
            guard tables.count <= CallReader.keysMax else { throw CallReader.tooMany(method) }
            if isBatch { try cursor.skip() }
        }
        return tables
    }
}

/// An operation on items, and what its answer has to know of the request.
public struct DaxCall: Sendable {
    struct Part: Sendable {
        var table: String
        var schema: KeySchema
        var projection: DaxProjection?
    }

    public var operation: Operation
    /// One for each table of a batch, for each action of a transaction, or else one.
    var parts: [Part]

    /// The keys of the tables that it writes to.
    public var schemas: [String: KeySchema] {
        guard !self.operation.isRead else { return [:] }
        return Dictionary(self.parts.map { ($0.table, $0.schema) }) { first, _ in first }
    }
}

extension CBORCursor {
    /// A table's name; an ARN is none, or one item would be cached under two names.
    mutating func table(_ major: Major) throws(ServiceError) -> String {
        let name = try self.string(major)
        let isGood = name.allSatisfy { byte in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "_", ".", "-": true
            default: false
            }
        }
        guard isGood, (3...255).contains(name.count) else {
            throw .counted(
                "Value at 'tableName' failed to satisfy constraint: Member must satisfy regular "
                    + "expression pattern: [a-zA-Z0-9_.-]{3,255}"
            )
        }
        return String(decoding: name, as: UTF8.self)
    }
}
