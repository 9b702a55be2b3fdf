import Primitives

extension ServiceOperation {
    public static let getShardIterator = ServiceOperation(
        "GetShardIterator",
        "all types",
        members: """
            StreamArn! string(37..1024), ShardId! string(28..65)
            ShardIteratorType! \(StreamIdentifiers.iteratorTypes.joined(separator: "|"))
            SequenceNumber string(21..40), Timestamp anything
            """,
        of: .streams
    ) { (tree) throws(ServiceError) in
        let stream = try DynamoResourceARN(stream: tree.string("StreamArn") ?? "")
        let shard = StreamIdentifiers.parseShard(tree.string("ShardId") ?? "")
        let type = tree.string("ShardIteratorType") ?? ""
        let number = tree.string("SequenceNumber")
        let start: ShardIteratorStart
        switch type {
        case "AT_SEQUENCE_NUMBER", "AFTER_SEQUENCE_NUMBER":
            guard let number else { throw .invalid("SequenceNumber cannot be null") }
            guard let position = StreamIdentifiers.parseSequence(number) else {
                throw .validation("Invalid SequenceNumber for the shard")
            }
            start = type == "AT_SEQUENCE_NUMBER" ? .at(position) : .after(position)
        case "AT_TIMESTAMP":
            guard tree.has("Timestamp") else { throw .invalid("Timestamp cannot be null") }
            guard let seconds = tree.integer("Timestamp"), seconds >= 0 else {
                throw .invalid("Timestamp must be a number of seconds since 1970")
            }
            start = .time(WallTime(seconds: UInt64(seconds)))
        default: start = type == "LATEST" ? .latest : .trimHorizon
        }
        for (member, isUsed) in [
            ("SequenceNumber", type.hasSuffix("NUMBER")), ("Timestamp", type == "AT_TIMESTAMP"),
        ] where tree.has(member) && !isUsed {
            throw .invalid("\(member) must be null when ShardIteratorType is \(type)")
        }
        return .stream(.iterator(stream, shard: shard, start))
    }
}
