extension ServiceOperation {
    public static let enableKinesisStreamingDestination = ServiceOperation(
        "EnableKinesisStreamingDestination",
        "to the endpoint that the topology names",
        members: """
            TableName string, StreamArn! string(37..1024), EnableKinesisStreamingConfiguration
            """,
        shape: "KinesisStreamingDestinationInput"
    ) { tree in
        tree.kinesisChange(.enable(tree.kinesisPrecision("EnableKinesisStreamingConfiguration")))
    }
}
