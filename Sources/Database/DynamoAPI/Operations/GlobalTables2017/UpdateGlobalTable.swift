extension ServiceOperation {
    public static let updateGlobalTable = ServiceOperation(
        "UpdateGlobalTable",
        withdrawnNote,
        members: "GlobalTableName! name, ReplicaUpdates! [ReplicaUpdate]"
    ) { (tree) throws(ServiceError) in
        let updates = tree.structures("ReplicaUpdates") ?? []
        guard !updates.contains(where: { $0.has("Create") }) else { throw .withdrawn }
        throw .noGlobalTable(tree, "Global table not found: ")
    }
}
