public import DataModel
public import DynamoAPI
import History
import JSON

/// A write's condition, in a form that a checker can evaluate if possible.
public enum RecordedCondition: Equatable, Sendable {
    /// `attribute_exists` or `attribute_not_exists` of a key attribute.
    case exists(Bool)
    /// `w = :id`: the version must be this write's.
    case previous(String)
    case text(String)
}

/// An operation on one item, as a history records it.
struct RecordedOperation: Equatable {
    var kind: OperationKind
    var table: String
    /// See ``ItemKey/formatted(schema:)``.
    var key: String
    /// The attribute `w` that a write sets; nil when it sets none.
    var write: String?
    var condition: RecordedCondition?
    var isConsistent = false
    /// Whether a projection may make an existing item look absent.
    var isPartial = false
    /// The statement's position in its request.
    var slot = 0
    var details = RecordedWriteDetails()
    /// The key as nodes store it.
    var storedKey: [UInt8] = []

    /// The attribute by which workloads name their writes.
    static let writeAttribute = Array("w".utf8)

    /// Returns a value of `w` as a write name, if a node can return it in a header.
    static func parseWriteID(_ bytes: [UInt8]) -> String? {
        guard (1...256).contains(bytes.count), bytes.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            return nil
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Returns the write name of an item in JSON.
    static func writeID(ofItem item: JSONValue) -> String? {
        item["w"]?["S"]?.string.flatMap { self.parseWriteID(Array($0.utf8)) }
    }
}

extension RecordedOperation {
    /// Returns the tables whose items a recorded operation accesses, or none for other operations.
    static func accessedTables(of operation: Operation) -> [String] {
        switch operation {
        case .write(let write): [write.table]
        case .getItem(let request): [request.table]
        case .batchGetItem(let request): request.tables.map(\.table)
        case .batchWriteItem(let request): request.tables.map(\.table)
        case .transactGetItems(let request): request.gets.map(\.table)
        case .transactWriteItems(let request): request.actions.map(\.table)
        case .query(let request): [request.table]
        case .scan(let request): [request.table]
        case .statement(let request): request.tables
        case .table, .stream, .load, .immediate, .searchVectors: []
        }
    }

    /// Returns a request's single-item operations, except those whose key a node will reject.
    static func itemOperations(
        in operation: Operation,
        schema: @escaping (_ table: String) -> KeySchema?
    ) -> [RecordedOperation] {
        let maker = RecordedOperationBuilder(schema: schema)
        switch operation {
        case .write(let write): return [maker.makeOperation(for: write)].compactMap { $0 }
        case .getItem(let request):
            var made = maker.makeOperation(.get, table: request.table, item: request.key)
            made?.isConsistent = request.consistentRead
            return [made].compactMap { $0 }
        case .batchGetItem(let request):
            return request.tables.flatMap { table in
                table.keys.compactMap { key in
                    var made = maker.makeOperation(.get, table: table.table, item: key)
                    made?.isConsistent = table.consistentRead ?? false
                    return made
                }
            }
        case .batchWriteItem(let request):
            return request.tables.flatMap { table in
                table.writes.compactMap { write in
                    switch write {
                    case .put(let item): maker.makeOperation(.put, table: table.table, item: item)
                    case .delete(let key):
                        maker.makeOperation(.delete, table: table.table, item: key)
                    }
                }
            }
        case .transactGetItems(let request):
            return maker.transactionItemsIfValid(request.gets.map(maker.makeOperation))
        case .transactWriteItems(let request):
            return maker.transactionItemsIfValid(request.actions.map(maker.makeOperation))
        case .statement(let request):
            return self.itemOperations(inStatement: request, schema: schema)
        case .query, .scan, .table, .stream, .load, .immediate, .searchVectors: return []
        }
    }
}

/// Builds the single-item operations of a request.
private struct RecordedOperationBuilder {
    let schema: (_ table: String) -> KeySchema?

    /// Builds one operation, or returns nil if a node will reject its key.
    func makeOperation(
        _ kind: OperationKind,
        table: String,
        item: Item,
        condition: [UInt8]? = nil,
        update: [UInt8]? = nil,
        bindings: ExpressionBindings = ExpressionBindings()
    ) -> RecordedOperation? {
        guard let schema = self.schema(table), let key = try? ItemKey(schema, from: item) else {
            return nil
        }
        var made = RecordedOperation(kind: kind, table: table, key: key.formatted(schema: schema))
        made.storedKey = key.bytes
        if kind == .put {
            made.write = item[RecordedOperation.writeAttribute]?.string
                .flatMap(RecordedOperation.parseWriteID)
            made.details.setItem(item)
        }
        if let update = update.map({ TokenizedExpression($0, bindings) }) {
            made.write = update.assignedWrite
            made.details.setUpdateExpression(update)
        }
        if let condition = condition.map({ TokenizedExpression($0, bindings) }) {
            made.condition = condition.parseCondition(schema: schema)
            made.details.condition = condition.resolved
        }
        return made
    }

    // MARK: Transactions

    /// Returns a transaction's parts in order, or none if a key is invalid, because then nothing
    /// executes.
    func transactionItemsIfValid(_ parts: [RecordedOperation?]) -> [RecordedOperation] {
        let made = parts.compactMap { $0 }
        return made.count == parts.count ? made : []
    }

    func makeOperation(for get: TransactGet) -> RecordedOperation? {
        var made = self.makeOperation(.get, table: get.table, item: get.key)
        made?.isConsistent = true
        made?.isPartial = get.projection != nil
        return made
    }

    /// Builds a write's operation; a condition check becomes a strongly consistent read.
    func makeOperation(for write: ItemWrite) -> RecordedOperation? {
        var update: [UInt8]?
        let kind: OperationKind
        switch write.action {
        case .put: kind = .put
        case .update(_, let text): (kind, update) = (.update, text)
        case .delete: kind = .delete
        case .check: kind = .get
        }
        var made = self.makeOperation(
            kind,
            table: write.table,
            item: write.key,
            condition: write.options.condition,
            update: update,
            bindings: write.options.bindings
        )
        made?.isConsistent = kind == .get
        made?.details.setLegacyParameters(write)
        made?.details.returnsValues = write.options.returnValues != .none
        return made
    }
}

/// A tokenized expression, for matching the few forms that a history understands.
public struct TokenizedExpression {
    private let text: [UInt8]
    let bindings: ExpressionBindings
    /// The names, placeholders, keywords and single-character symbols, without whitespace.
    let tokens: [ArraySlice<UInt8>]

    public init(_ text: [UInt8], _ bindings: ExpressionBindings) {
        self.text = text
        self.bindings = bindings
        var tokens: [ArraySlice<UInt8>] = []
        var start: Int?
        for (index, byte) in text.enumerated() {
            if Self.isWordByte(byte) {
                start = start ?? index
                continue
            }
            if let begun = start { tokens.append(text[begun..<index]) }
            start = nil
            if byte > 0x20 { tokens.append(text[index...index]) }
        }
        if let begun = start { tokens.append(text[begun...]) }
        self.tokens = tokens
    }

    private static func isWordByte(_ byte: UInt8) -> Bool {
        switch byte | 0x20 {
        case UInt8(ascii: "a")...UInt8(ascii: "z"): true
        default:
            (0x30...0x39).contains(byte) || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "#")
                || byte == UInt8(ascii: ":") || byte >= 0x80
        }
    }

    /// Returns the condition in a form that a checker can evaluate, or else as text.
    public func parseCondition(schema: KeySchema) -> RecordedCondition {
        if self.tokens.count == 4, self.isSymbol(at: 1, "("), self.isSymbol(at: 3, ")"),
            schema.isKeyAttribute(self.attributeName(at: 2))
        {
            if self.tokens[0].elementsEqual("attribute_exists".utf8) { return .exists(true) }
            if self.tokens[0].elementsEqual("attribute_not_exists".utf8) { return .exists(false) }
        }
        if self.tokens.count == 3, self.isSymbol(at: 1, "="),
            self.attributeName(at: 0) == RecordedOperation.writeAttribute,
            let id = self.boundWriteID(at: 2)
        {
            return .previous(id)
        }
        return .text(String(decoding: self.text, as: UTF8.self))
    }

    /// The string that an update expression assigns to `w`, as in `SET …, w = :id, …`.
    public var assignedWrite: String? {
        for index in self.tokens.indices.dropFirst() where self.isSymbol(at: index, "=") {
            guard self.attributeName(at: index - 1) == RecordedOperation.writeAttribute,
                index >= 2, self.isSymbol(at: index - 2, ",") || self.isKeyword(at: index - 2),
                index + 1 < self.tokens.count, let id = self.boundWriteID(at: index + 1)
            else { continue }
            let end = index + 2
            if end == self.tokens.count || self.isSymbol(at: end, ",") || self.isKeyword(at: end) {
                return id
            }
        }
        return nil
    }

    private func isSymbol(at index: Int, _ sign: Unicode.Scalar) -> Bool {
        self.tokens[index].count == 1 && self.tokens[index].first == UInt8(ascii: sign)
    }

    private func isKeyword(at index: Int) -> Bool {
        let word = String(decoding: self.tokens[index], as: UTF8.self).lowercased()
        return ["set", "remove", "add", "delete"].contains(word)
    }

    /// The attribute that a token names.
    private func attributeName(at index: Int) -> [UInt8] {
        let token = self.tokens[index]
        guard token.first == UInt8(ascii: "#") else { return Array(token) }
        return self.bindings.names?.first { $0.placeholder.elementsEqual(token) }?.name ?? []
    }

    /// The write's name for which a token stands.
    private func boundWriteID(at index: Int) -> String? {
        let token = self.tokens[index]
        guard
            let bound = self.bindings.values?.first(where: { $0.placeholder.elementsEqual(token) }),
            case .string(let bytes) = bound.value
        else { return nil }
        return RecordedOperation.parseWriteID(bytes)
    }
}
