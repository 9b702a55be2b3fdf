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
        let stream = try DynamoResourceARN(stream: tree.string(named: "StreamArn") ?? "")
        var parent: ShardName?
        if let filter = tree.structure(named: "ShardFilter") {
            guard filter.string(named: "Type") != nil, let shard = filter.string(named: "ShardId")
            else {
                throw .invalidParameter("ShardFilter needs a Type and a ShardId")
            }
            parent = StreamIdentifiers.parseShard(shard) ?? .last
        }
        // As in DynamoDB, an invalid start shard yields an empty page.
        let after = tree.string(named: "ExclusiveStartShardId").map {
            StreamIdentifiers.parseShard($0) ?? .last
        }
        let limit = try StreamIdentifiers.parsePageLimit(tree)
        return .stream(.describe(stream, after: after, parent: parent, limit: limit))
    }
}
