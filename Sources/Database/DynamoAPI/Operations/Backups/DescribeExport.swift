extension ServiceOperation {
    public static let describeExport = ServiceOperation(
        ofBackups: "DescribeExport",
        "",
        members: "ExportArn! string(37..1024)"
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.parseResourceID(tree.string(named: "ExportArn"), of: "Export")
    }
}
