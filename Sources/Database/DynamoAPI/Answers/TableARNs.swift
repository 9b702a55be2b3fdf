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
    mutating func note(_ identifier: String) {
        guard RequestedTable.isARN(identifier) else { return }
        self.byName[RequestedTable.name(identifier)] = identifier
    }

    /// Returns the response with each recorded ARN in place of its table's name.
    public func restored(in response: OperationResponse) -> OperationResponse {
        guard !self.isEmpty else { return response }
        switch response {
        case .getItem(var answer):
            self.restore(&answer.consumed)
            return .getItem(answer)
        case .itemChanged(var answer):
            self.restore(&answer.consumed)
            return .itemChanged(answer)
        case .page(var answer):
            self.restore(&answer.consumed)
            return .page(answer)
        case .batchGetItem(var answer):
            self.restore(&answer.results, \.table)
            self.restore(&answer.unprocessed, \.table)
            self.restore(&answer.consumed, \.table)
            return .batchGetItem(answer)
        case .batchWriteItem(var answer):
            self.restore(&answer.unprocessed, \.table)
            self.restore(&answer.consumed, \.table)
            self.restore(&answer.collections, \.table)
            return .batchWriteItem(answer)
        case .transactGetItems(var answer):
            self.restore(&answer.consumed, \.table)
            return .transactGetItems(answer)
        case .transactWriteItems(var answer):
            self.restore(&answer.consumed, \.table)
            self.restore(&answer.collections, \.table)
            return .transactWriteItems(answer)
        case .statement, .table, .tableChanged, .stream, .written: return response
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
