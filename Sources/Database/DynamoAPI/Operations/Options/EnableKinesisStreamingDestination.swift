extension ServiceOperation {
    public static let enableKinesisStreamingDestination = ServiceOperation(
        "EnableKinesisStreamingDestination",
        "to the endpoint that the topology names",
        members: """
            TableName string, StreamArn! string(37..1024), EnableKinesisStreamingConfiguration
            """,
        shape: "KinesisStreamingDestinationInput"
    ) { (tree) throws(ServiceError) in
        let arn = tree.string("StreamArn") ?? ""
        let parts = TableARNError.fields(of: arn)
        // The account is not checked, because a local Kinesis has its own.
        guard parts.count == 6, parts[0] == "arn", parts[2] == "kinesis",
            parts[5].hasPrefix("stream/"), RequestedTable.hasValidCharacters(String(parts[5].dropFirst(7)))
        else { throw .invalid("StreamArn is not the ARN of a Kinesis data stream: \(arn)") }
        let precision = tree.kinesisPrecision("EnableKinesisStreamingConfiguration")
        return tree.kinesisChange(.enable(precision))
    }
}
