public import JSON

/// Collects a region's table names from the pages of ListTables, for any kind of client.
public struct ListTablesPaginator: Sendable {
    public private(set) var names: [String] = []
    /// The body of the next request, or nil after the last page.
    public private(set) var nextRequest: JSONValue? = .object([])

    public init() {}

    /// Adds the response to ``nextRequest``.
    public mutating func addPage(_ page: JSONValue) {
        self.names += page.stringArrayMember("TableNames")
        self.nextRequest = page["LastEvaluatedTableName"]?.string.map {
            ["ExclusiveStartTableName": .string($0)]
        }
    }
}
