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
        let stream = try DynamoResourceARN(stream: tree.string(named: "StreamArn") ?? "")
        let shard = StreamIdentifiers.parseShard(tree.string(named: "ShardId") ?? "")
        let type = tree.string(named: "ShardIteratorType") ?? ""
        let number = tree.string(named: "SequenceNumber")
        let start: ShardIteratorStart
        switch type {
        case "AT_SEQUENCE_NUMBER", "AFTER_SEQUENCE_NUMBER":
            guard let number else { throw .invalidParameter("SequenceNumber cannot be null") }
            guard let position = StreamIdentifiers.parseSequence(number) else {
                throw .validation("Invalid SequenceNumber for the shard")
            }
            start = type == "AT_SEQUENCE_NUMBER" ? .at(position) : .after(position)
        case "AT_TIMESTAMP":
            guard tree.hasMember("Timestamp") else {
                throw .invalidParameter("Timestamp cannot be null")
            }
            guard let seconds = tree.integer(named: "Timestamp"), seconds >= 0 else {
                throw .invalidParameter("Timestamp must be a number of seconds since 1970")
            }
            start = .time(WallTime(seconds: UInt64(seconds)))
        default: start = type == "LATEST" ? .latest : .trimHorizon
        }
        for (member, isUsed) in [
            ("SequenceNumber", type.hasSuffix("NUMBER")), ("Timestamp", type == "AT_TIMESTAMP"),
        ] where tree.hasMember(member) && !isUsed {
            throw .invalidParameter("\(member) must be null when ShardIteratorType is \(type)")
        }
        return .stream(.iterator(stream, shard: shard, start))
    }
}
