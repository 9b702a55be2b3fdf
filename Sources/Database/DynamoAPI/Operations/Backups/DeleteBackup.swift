extension ServiceOperation {
    public static let deleteBackup = ServiceOperation(
        ofBackups: "DeleteBackup",
        "except system backups",
        members: "BackupArn! string"
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkBackupARN(tree)
    }
}
