extension ServiceOperation {
    public static let describeTable = ServiceOperation(
        "DescribeTable",
        "all settings; live item counts",
        members: "TableName string"
    ) { tree in .table(.describe(tree.table)) }
}
