extension ServiceOperation {
    public static let describeImport = ServiceOperation(
        ofBackups: "DescribeImport",
        "",
        members: "ImportArn! string(37..1024)"
    ) { (tree) throws(ServiceError) in
        let id = try BackupRequestValidation.parseResourceID(
            tree.string(named: "ImportArn"),
            of: "Import"
        )
        guard BackupRequestValidation.isResourceID(id) else {
            throw .validation("Invalid Import ARN")
        }
    }
}
