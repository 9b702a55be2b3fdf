extension ServiceOperation {
    public static let deleteBackup = ServiceOperation(
        ofBackups: "DeleteBackup",
        "not of system backups",
        members: "BackupArn! string"
    ) { (tree) throws(ServiceError) in
        try BackupChecks.backupARN(tree)
    }
}
