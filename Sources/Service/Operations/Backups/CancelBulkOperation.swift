extension ServiceOperation {
    public static let cancelBulkOperation = ServiceOperation(
        ofBackups: "CancelBulkOperation",
        "what is written stays",
        members: "BulkOperationArn! string(37..1024)"
    ) { (tree) throws(ServiceError) in
        try BackupChecks.bulkARN(tree)
    }
}
