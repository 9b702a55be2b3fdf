extension ServiceOperation {
    public static let updateGlobalTable = ServiceOperation(
        "UpdateGlobalTable",
        withdrawnNote,
        members: "GlobalTableName! name, ReplicaUpdates! [ReplicaUpdate]"
    ) { (tree) throws(ServiceError) in
        let updates = tree.structures(named: "ReplicaUpdates") ?? []
        guard !updates.contains(where: { $0.hasMember("Create") }) else { throw .withdrawn }
        throw .globalTableNotFound(tree, prefix: "Global table not found: ")
    }
}
