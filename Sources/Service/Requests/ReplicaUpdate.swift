/// One entry of `ReplicaUpdates`.
public enum ReplicaUpdate: Equatable, Sendable {
    case create(region: String)
    /// Settings of a replica; accepted, and without effect here.
    case update(region: String)
    case delete(region: String)

    public var region: String {
        switch self {
        case .create(let region), .update(let region), .delete(let region): region
        }
    }
}

extension ReplicaUpdate {
    /// Reads `ReplicaUpdates`.
    static func all(_ trees: [RequestTree]) throws(ServiceError) -> [ReplicaUpdate] {
        var updates: [ReplicaUpdate] = []
        for tree in trees {
            var found: [ReplicaUpdate] = []
            if let create = tree.structure("Create") {
                found.append(.create(region: create.string("RegionName") ?? ""))
            }
            if let update = tree.structure("Update") {
                found.append(.update(region: update.string("RegionName") ?? ""))
            }
            if let delete = tree.structure("Delete") {
                found.append(.delete(region: delete.string("RegionName") ?? ""))
            }
            try tree.refuse(["Disassociate"])
            guard let only = found.first else {
                throw .validation(
                    "There are no actions specified in the Replica Update Action of the request."
                )
            }
            guard found.count == 1 else {
                throw .validation(
                    "Update table operation with more than one type of replica actions not "
                        + "allowed."
                )
            }
            // The same action for the same region again is no second one.
            if updates.count < 2, !updates.contains(only) { updates.append(only) }
        }
        guard updates.count < 2 else {
            throw .validation(
                "Update table operation with more than one create or delete replica actions not "
                    + "allowed"
            )
        }
        return updates
    }
}
