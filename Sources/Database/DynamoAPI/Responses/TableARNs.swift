import JSON

/// The ARNs by which one request addressed its tables.
///
/// Nodes know tables only by name, but DynamoDB's responses repeat the ARN that the request used.
/// The server that holds the client's connection therefore keeps the ARNs and puts them back.
public struct TableARNs: Sendable {
    private var byName: [String: String] = [:]

    public init() {}

    public var isEmpty: Bool { self.byName.isEmpty }

    /// Records a table identifier of the request, if it is an ARN.
    mutating func record(_ identifier: String) {
        guard RequestedTable.isARN(identifier) else { return }
        self.byName[RequestedTable.name(identifier)] = identifier
    }

    /// Returns the response with each recorded ARN in place of its table's name.
    public func restored(in response: OperationResponse) -> OperationResponse {
        guard !self.isEmpty else { return response }
        switch response {
        case .getItem(var result):
            self.restore(&result.consumed)
            return .getItem(result)
        case .itemChanged(var result):
            self.restore(&result.consumed)
            return .itemChanged(result)
        case .page(var result):
            self.restore(&result.consumed)
            return .page(result)
        case .batchGetItem(var result):
            self.restore(&result.results, \.table)
            self.restore(&result.unprocessed, \.table)
            self.restore(&result.consumed, \.table)
            return .batchGetItem(result)
        case .batchWriteItem(var result):
            self.restore(&result.unprocessed, \.table)
            self.restore(&result.consumed, \.table)
            self.restore(&result.collections, \.table)
            return .batchWriteItem(result)
        case .transactGetItems(var result):
            self.restore(&result.consumed, \.table)
            return .transactGetItems(result)
        case .transactWriteItems(var result):
            self.restore(&result.consumed, \.table)
            self.restore(&result.collections, \.table)
            return .transactWriteItems(result)
        case .statement, .table, .tableChanged, .stream, .preencoded: return response
        }
    }

    /// Restores the ARN in a single-table response that another node has already encoded.
    ///
    /// Only `ConsumedCapacity` names the table there. Item data cannot match the search text:
    /// quotes in strings are escaped, and an attribute's object begins with a type such as `S`.
    public func restored(inBody body: [UInt8]) -> [UInt8] {
        guard let (name, arn) = self.byName.first else { return body }
        let old = Self.capacityStart(table: name)
        let starts = stride(from: body.count - old.count, through: 0, by: -1)
        guard let start = starts.first(where: { body[$0...].starts(with: old) }) else {
            return body
        }
        var body = body
        body.replaceSubrange(start..<start + old.count, with: Self.capacityStart(table: arn))
        return body
    }

    private static func capacityStart(table: String) -> [UInt8] {
        var writer = JSONWriter(reserving: 512)
        writer.beginObject("ConsumedCapacity")
        writer.member("TableName", table)
        return writer.bytes
    }

    private func restore(_ consumed: inout ConsumedCapacity?) {
        guard let name = consumed?.table, let arn = self.byName[name] else { return }
        consumed?.table = arn
    }

    private func restore<Entry>(_ entries: inout [Entry], _ table: WritableKeyPath<Entry, String>) {
        for index in entries.indices {
            guard let arn = self.byName[entries[index][keyPath: table]] else { continue }
            entries[index][keyPath: table] = arn
        }
    }
}
