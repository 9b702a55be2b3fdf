/// Selects requests by region, operation, table, index and key; an unset member selects all.
public struct RequestFilter: Hashable, Sendable {
    /// The entry of ``operations`` that selects every request that writes items.
    static let writes = "writes"
    static let writeOperations = [
        "PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem", "TransactWriteItems",
    ]
    /// The operations whose statements decide whether they write.
    private static let statementOperations = [
        "ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction",
    ]

    public var region: String?
    public var operations: [String]
    public var table: String?
    public var index: String?
    public var key: KeyPattern?

    public init(
        region: String? = nil,
        operations: [String] = [],
        table: String? = nil,
        index: String? = nil,
        key: KeyPattern? = nil
    ) {
        (self.region, self.operations, self.index, self.key) = (region, operations, index, key)
        self.table = table.map(RequestSummary.extractTableName)
    }

    /// Tests the members that do not need the request's body.
    public func matchesOperation(_ operation: String, in region: String) -> Bool {
        self.region ?? region == region && self.selects(operation, hasWrite: true)
    }

    private func selects(_ operation: String, hasWrite: Bool) -> Bool {
        if self.operations.isEmpty || self.operations.contains(operation) { return true }
        return self.operations.contains(Self.writes)
            && (Self.writeOperations.contains(operation)
                || hasWrite && Self.statementOperations.contains(operation))
    }

    /// Returns the positions of the selected parts, or nil if the request is not selected.
    ///
    /// The table, index and key must all match within one part. The result is empty for a selected
    /// request without parts, such as DescribeTable.
    public func matchingItemPositions(in request: RequestSummary, region: String) -> [Int]? {
        guard self.region ?? region == region,
            self.selects(request.operation, hasWrite: request.isWrite)
        else { return nil }
        guard !request.parts.isEmpty else {
            let hasTable = self.table.map(request.tables.contains) ?? true
            return hasTable && self.index == nil && self.key == nil ? [] : nil
        }
        let positions = request.parts.indices.filter { self.matches(request.parts[$0]) }
        return positions.isEmpty ? nil : positions
    }

    private func matches(_ part: RequestSummary.ItemOperation) -> Bool {
        self.table ?? part.table == part.table && (self.index == nil || self.index == part.index)
            && self.key?.matches(part.attributeText(of:)) ?? true
    }
}
