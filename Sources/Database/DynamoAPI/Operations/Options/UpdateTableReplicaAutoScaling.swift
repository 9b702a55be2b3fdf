extension ServiceOperation {
    /// An operation that the gateway forwards to the supervisor's Application Auto Scaling.
    ///
    /// The supervisor first has a node validate the request and describe the table, because
    /// DynamoDB also responds with the previous settings.
    public static let updateTableReplicaAutoScaling = ServiceOperation(
        "UpdateTableReplicaAutoScaling",
        "through Application Auto Scaling; not at a node's own port",
        members: """
            TableName string, ProvisionedWriteCapacityAutoScalingUpdate AutoScalingSettingsUpdate
            GlobalSecondaryIndexUpdates [GlobalSecondaryIndexAutoScalingUpdate](1..)
            ReplicaUpdates [ReplicaAutoScalingUpdate](1..)
            """,
        isSupervisorOnly: true
    ) { tree in .table(.option(.describeAutoScaling(table: tree.table))) }
}
