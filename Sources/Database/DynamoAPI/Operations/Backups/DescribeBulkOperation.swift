extension ServiceOperation {
    public static let describeBulkOperation = ServiceOperation(
        ofBackups: "DescribeBulkOperation",
        "",
        members: "BulkOperationArn! string(37..1024)"
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkBulkARN(tree)
    }
}
