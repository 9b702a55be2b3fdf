extension ServiceOperation {
    public static let describeGlobalTable = ServiceOperation(
        "DescribeGlobalTable",
        withdrawnNote,
        members: "GlobalTableName! name"
    ) { (tree) throws(ServiceError) in throw .globalTableMissing(tree, "Global table not found: ") }
}
