extension ServiceOperation {
    public static let createBackup = ServiceOperation(
        ofBackups: "CreateBackup",
        "consistent as of a time before the response",
        members: "TableName string, BackupName! name"
    )
}
