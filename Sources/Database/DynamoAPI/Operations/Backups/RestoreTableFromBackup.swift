extension ServiceOperation {
    public static let restoreTableFromBackup = ServiceOperation(
        ofBackups: "RestoreTableFromBackup",
        "also into another region",
        members: """
            TargetTableName! name, BackupArn! string
            \(BackupChecks.overrides)
            """
    ) { (tree) throws(ServiceError) in
        try BackupChecks.checkBackupARN(tree)
    }
}
