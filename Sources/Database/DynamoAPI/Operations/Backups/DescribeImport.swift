extension ServiceOperation {
    public static let describeImport = ServiceOperation(
        ofBackups: "DescribeImport",
        "",
        members: "ImportArn! string(37..1024)"
    ) { (tree) throws(ServiceError) in
        let id = try BackupChecks.resourceID(tree.string("ImportArn"), of: "Import")
        guard BackupChecks.isID(id) else { throw .validation("Invalid Import ARN") }
    }
}
