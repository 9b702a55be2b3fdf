extension ServiceOperation {
    public static let updateKinesisStreamingDestination = ServiceOperation(
        "UpdateKinesisStreamingDestination",
        "timestamp precision",
        members: """
            TableName string, StreamArn! string(37..1024), UpdateKinesisStreamingConfiguration
            """
    ) { tree in
        tree.makeKinesisOperation(
            .update(tree.readKinesisPrecision("UpdateKinesisStreamingConfiguration"))
        )
    }
}
