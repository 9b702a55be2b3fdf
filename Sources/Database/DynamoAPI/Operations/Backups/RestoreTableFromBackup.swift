extension ServiceOperation {
    public static let restoreTableFromBackup = ServiceOperation(
        ofBackups: "RestoreTableFromBackup",
        "also into another region",
        members: """
            TargetTableName! name, BackupArn! string
            \(BackupRequestValidation.overrides)
            """
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkBackupARN(tree)
    }
}
