extension ServiceOperation {
    public static let listImports = ServiceOperation(
        ofBackups: "ListImports",
        "of the last 90 days",
        members: """
            TableArn string(1..1024), PageSize integer(1..25), NextToken page(112..1024)
            """
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkTableARN(tree)
    }
}
