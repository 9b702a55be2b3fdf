extension ServiceOperation {
    public static let describeBackup = ServiceOperation(
        ofBackups: "DescribeBackup",
        "counts are exact",
        members: "BackupArn! string"
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkBackupARN(tree)
    }
}
