extension ServiceOperation {
    public static let updateGlobalTableSettings = ServiceOperation(
        "UpdateGlobalTableSettings",
        withdrawnNote,
        members: "GlobalTableName! name"
    ) { (tree) throws(ServiceError) in throw .globalTableNotFound(tree) }
}
