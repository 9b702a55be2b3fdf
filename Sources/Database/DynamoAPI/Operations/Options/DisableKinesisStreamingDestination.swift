extension ServiceOperation {
    public static let disableKinesisStreamingDestination = ServiceOperation(
        "DisableKinesisStreamingDestination",
        "per region",
        members: """
            TableName string, StreamArn! string(37..1024), EnableKinesisStreamingConfiguration
            """,
        shape: "KinesisStreamingDestinationInput"
    ) { tree in
        tree.makeKinesisOperation(
            .disable(tree.readKinesisPrecision("EnableKinesisStreamingConfiguration"))
        )
    }
}
