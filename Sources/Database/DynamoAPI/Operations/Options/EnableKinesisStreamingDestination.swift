extension ServiceOperation {
    public static let enableKinesisStreamingDestination = ServiceOperation(
        "EnableKinesisStreamingDestination",
        "to the endpoint that the topology names",
        members: """
            TableName string, StreamArn! string(37..1024), EnableKinesisStreamingConfiguration
            """,
        shape: "KinesisStreamingDestinationInput"
    ) { (tree) throws(ServiceError) in
        let arn = tree.string(named: "StreamArn") ?? ""
        let parts = TableARNError.splitARN(arn)
        // The account is not checked, because a local Kinesis has its own.
        guard parts.count == 6, parts[0] == "arn", parts[2] == "kinesis",
            parts[5].hasPrefix("stream/"),
            TableNameParser.hasValidCharacters(String(parts[5].dropFirst(7)))
        else {
            throw .invalidParameter("StreamArn is not the ARN of a Kinesis data stream: \(arn)")
        }
        let precision = tree.readKinesisPrecision("EnableKinesisStreamingConfiguration")
        return tree.makeKinesisOperation(.enable(precision))
    }
}
