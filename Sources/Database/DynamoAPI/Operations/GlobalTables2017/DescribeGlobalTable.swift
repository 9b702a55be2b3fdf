extension ServiceOperation {
    public static let describeGlobalTable = ServiceOperation(
        "DescribeGlobalTable",
        withdrawnNote,
        members: "GlobalTableName! name"
    ) { (tree) throws(ServiceError) in
        throw .globalTableNotFound(tree, prefix: "Global table not found: ")
    }
}
