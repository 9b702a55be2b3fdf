extension ServiceOperation {
    public static let cancelBulkOperation = ServiceOperation(
        ofBackups: "CancelBulkOperation",
        "items already written are kept",
        members: "BulkOperationArn! string(37..1024)"
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkBulkARN(tree)
    }
}
