extension ServiceOperation {
    public static let describeStream = ServiceOperation(
        "DescribeStream",
        "shards, each of one partition; pages, `CHILD_SHARDS`",
        members: """
            StreamArn! string(37..1024), Limit integer(1..)
            ExclusiveStartShardId string(28..65), ShardFilter
            """,
        of: .streams
    ) { (tree) throws(ServiceError) in
        let stream = try DynamoResourceARN(stream: tree.string("StreamArn") ?? "")
        var parent: ShardName?
        if let filter = tree.structure("ShardFilter") {
            guard filter.string("Type") != nil, let shard = filter.string("ShardId") else {
                throw .invalid("ShardFilter needs a Type and a ShardId")
            }
            parent = StreamIdentifiers.parseShard(shard) ?? .last
        }
        // As in DynamoDB, an invalid start shard yields an empty page.
        let after = tree.string("ExclusiveStartShardId").map { StreamIdentifiers.parseShard($0) ?? .last }
        let limit = try StreamIdentifiers.pageLimit(tree)
        return .stream(.describe(stream, after: after, parent: parent, limit: limit))
    }
}
