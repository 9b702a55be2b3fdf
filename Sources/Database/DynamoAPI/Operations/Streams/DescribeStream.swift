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
        let stream = try ResourceName(stream: tree.string("StreamArn") ?? "")
        var parent: ShardName?
        if let filter = tree.structure("ShardFilter") {
            guard filter.string("Type") != nil, let shard = filter.string("ShardId") else {
                throw .invalid("ShardFilter needs a Type and a ShardId")
            }
            parent = StreamText.shard(shard) ?? .last
        }
        // Behind a name that is none there is nothing, as on the service.
        let after = tree.string("ExclusiveStartShardId").map { StreamText.shard($0) ?? .last }
        let limit = try StreamText.limit(tree)
        return .stream(.describe(stream, after: after, parent: parent, limit: limit))
    }
}
