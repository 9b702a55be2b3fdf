extension ServiceOperation {
    public static let describeExport = ServiceOperation(
        ofBackups: "DescribeExport",
        "",
        members: "ExportArn! string(37..1024)"
    ) { (tree) throws(ServiceError) in
        try BackupChecks.resourceID(tree.string("ExportArn"), of: "Export")
    }
}
