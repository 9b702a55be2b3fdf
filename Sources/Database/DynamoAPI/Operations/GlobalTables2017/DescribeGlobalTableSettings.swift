extension ServiceOperation {
    public static let describeGlobalTableSettings = ServiceOperation(
        "DescribeGlobalTableSettings",
        withdrawnNote,
        members: "GlobalTableName! name"
    ) { (tree) throws(ServiceError) in throw .globalTableNotFound(tree) }
}
