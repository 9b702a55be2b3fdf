extension ServiceOperation {
    public static let listExports = ServiceOperation(
        ofBackups: "ListExports",
        "of the last 90 days",
        members: "TableArn string(1..1024), MaxResults integer(1..25), NextToken string"
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkTableARN(tree)
    }
}
