extension ServiceOperation {
    public static let createBackup = ServiceOperation(
        ofBackups: "CreateBackup",
        "of one moment, which lies before the answer",
        members: "TableName string, BackupName! name"
    )
}
