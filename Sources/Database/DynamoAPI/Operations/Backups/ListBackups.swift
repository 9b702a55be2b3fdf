extension ServiceOperation {
    public static let listBackups = ServiceOperation(
        ofBackups: "ListBackups",
        "the oldest first",
        members: """
            TableName string(1..1024), Limit integer(1..100)
            TimeRangeLowerBound timestamp, TimeRangeUpperBound timestamp
            ExclusiveStartBackupArn string(37..1024), BackupType USER|SYSTEM|AWS_BACKUP|ALL
            """,
        isTableOptional: true
    ) { (tree) throws(ServiceError) in
        if tree.hasMember("ExclusiveStartBackupArn") {
            try BackupRequestValidation.checkBackupARN(tree, "ExclusiveStartBackupArn")
        }
    }
}
