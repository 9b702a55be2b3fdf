extension ServiceOperation {
    public static let createGlobalTable = ServiceOperation(
        "CreateGlobalTable",
        withdrawnNote,
        members: "GlobalTableName! name, ReplicationGroup! [Replica]"
    ) { (_) throws(ServiceError) in throw .withdrawn }
}
