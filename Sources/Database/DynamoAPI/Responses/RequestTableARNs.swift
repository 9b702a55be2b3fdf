import JSON

/// The ARNs by which one request addressed its tables.
///
/// Nodes know tables only by name, but DynamoDB's responses repeat the ARN that the request used.
/// The server that holds the client's connection therefore keeps the ARNs and puts them back.
public struct RequestTableARNs: Sendable {
    private var byName: [String: String] = [:]

    public init() {}

    public var isEmpty: Bool { self.byName.isEmpty }

    /// Records a table identifier of the request, if it is an ARN.
    mutating func recordIfARN(_ identifier: String) {
        guard TableNameParser.isARN(identifier) else { return }
        self.byName[TableNameParser.tableName(from: identifier)] = identifier
    }

    /// Returns the response with each recorded ARN in place of its table's name.
    public func restoringARNs(in response: OperationResponse) -> OperationResponse {
        guard !self.isEmpty else { return response }
        switch response {
        case .getItem(var result):
            self.restoreARN(in: &result.consumed)
            return .getItem(result)
        case .itemChanged(var result):
            self.restoreARN(in: &result.consumed)
            return .itemChanged(result)
        case .page(var result):
            self.restoreARN(in: &result.consumed)
            return .page(result)
        case .batchGetItem(var result):
            self.restoreARNs(in: &result.results, at: \.table)
            self.restoreARNs(in: &result.unprocessed, at: \.table)
            self.restoreARNs(in: &result.consumed, at: \.table)
            return .batchGetItem(result)
        case .batchWriteItem(var result):
            self.restoreARNs(in: &result.unprocessed, at: \.table)
            self.restoreARNs(in: &result.consumed, at: \.table)
            self.restoreARNs(in: &result.collections, at: \.table)
            return .batchWriteItem(result)
        case .transactGetItems(var result):
            self.restoreARNs(in: &result.consumed, at: \.table)
            return .transactGetItems(result)
        case .transactWriteItems(var result):
            self.restoreARNs(in: &result.consumed, at: \.table)
            self.restoreARNs(in: &result.collections, at: \.table)
            return .transactWriteItems(result)
        case .statement, .table, .tableChanged, .stream, .preencoded: return response
        }
    }

    /// Restores the ARN in a single-table response that another node has already encoded.
    ///
    /// Only `ConsumedCapacity` names the table there. Item data cannot match the search text:
    /// quotes in strings are escaped, and an attribute's object begins with a type such as `S`.
    public func restoringARNs(inBody body: [UInt8]) -> [UInt8] {
        guard let (name, arn) = self.byName.first else { return body }
        let old = Self.consumedCapacityPrefix(table: name)
        let starts = stride(from: body.count - old.count, through: 0, by: -1)
        guard let start = starts.first(where: { body[$0...].starts(with: old) }) else {
            return body
        }
        var body = body
        body.replaceSubrange(
            start..<start + old.count,
            with: Self.consumedCapacityPrefix(table: arn)
        )
        return body
    }

    private static func consumedCapacityPrefix(table: String) -> [UInt8] {
        var writer = JSONWriter(reserving: 512)
        writer.beginObject("ConsumedCapacity")
        writer.writeMember("TableName", table)
        return writer.bytes
    }

    private func restoreARN(in consumed: inout ConsumedCapacity?) {
        guard let name = consumed?.table, let arn = self.byName[name] else { return }
        consumed?.table = arn
    }

    private func restoreARNs<Entry>(
        in entries: inout [Entry],
        at table: WritableKeyPath<Entry, String>
    ) {
        for index in entries.indices {
            guard let arn = self.byName[entries[index][keyPath: table]] else { continue }
            entries[index][keyPath: table] = arn
        }
    }
}
