/// `ListStreams`.
public struct ListStreamsRequest: Equatable, Sendable {
    public var table: String?
    /// The last stream of the page before.
    public var after: DynamoResourceARN?
    public var limit: Int

    public init(table: String? = nil, after: DynamoResourceARN? = nil, limit: Int) {
        self.table = table
        self.after = after
        self.limit = limit
    }
}

extension ServiceOperation {
    public static let listStreams = ServiceOperation(
        "ListStreams",
        "per region",
        members: "TableName name, Limit integer(1..), ExclusiveStartStreamArn string(37..1024)",
        of: .streams
    ) { (tree) throws(ServiceError) in
        let after = try tree.string(named: "ExclusiveStartStreamArn").map {
            (arn) throws(ServiceError) in
            try DynamoResourceARN(stream: arn)
        }
        let table = tree.string(named: "TableName")
        let limit = try StreamIdentifiers.parsePageLimit(tree)
        return .table(.listStreams(ListStreamsRequest(table: table, after: after, limit: limit)))
    }
}
