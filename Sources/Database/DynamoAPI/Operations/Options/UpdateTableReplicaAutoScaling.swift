extension ServiceOperation {
    /// The gateway hands it to the supervisor, whose Application Auto Scaling carries it out.
    ///
    /// That has a node check it first and describe the table: the service, too, answers with the
    /// settings as they were.
    public static let updateTableReplicaAutoScaling = ServiceOperation(
        "UpdateTableReplicaAutoScaling",
        "through Application Auto Scaling; not at a node's own port",
        members: """
            TableName string, ProvisionedWriteCapacityAutoScalingUpdate AutoScalingSettingsUpdate
            GlobalSecondaryIndexUpdates [GlobalSecondaryIndexAutoScalingUpdate](1..)
            ReplicaUpdates [ReplicaAutoScalingUpdate](1..)
            """,
        isOfSupervisor: true
    ) { tree in .table(.option(.describeAutoScaling(table: tree.table))) }
}
