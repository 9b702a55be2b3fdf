extension ServiceOperation {
    public static let deleteTable = ServiceOperation(
        "DeleteTable",
        "rejected under deletion protection",
        members: "TableName string"
    ) { tree in .table(.delete(tree.table)) }
}
