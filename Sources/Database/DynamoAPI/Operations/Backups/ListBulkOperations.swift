extension ServiceOperation {
    public static let listBulkOperations = ServiceOperation(
        ofBackups: "ListBulkOperations",
        "of the last 90 days",
        members: "MaxResults integer(1..25), NextToken page(1..1024)"
    )
}
