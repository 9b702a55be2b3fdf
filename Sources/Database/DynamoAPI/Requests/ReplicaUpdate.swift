/// One entry of `ReplicaUpdates`.
public enum ReplicaUpdate: Hashable, Sendable {
    case create(region: String)
    case update(region: String)
    case delete(region: String)

    public var region: String {
        switch self {
        case .create(let region), .update(let region), .delete(let region): region
        }
    }
}

extension ReplicaUpdate {
    /// Reads `ReplicaUpdates`; a repeated action counts once.
    static func parseAll(_ trees: [ValidatedRequestJSON]) throws(ServiceError) -> [ReplicaUpdate] {
        var updates: [ReplicaUpdate] = []
        var seen: Set<ReplicaUpdate> = []
        for tree in trees {
            var found: [ReplicaUpdate] = []
            if let create = tree.structure(named: "Create") {
                found.append(.create(region: create.string(named: "RegionName") ?? ""))
            }
            if let update = tree.structure(named: "Update") {
                found.append(.update(region: update.string(named: "RegionName") ?? ""))
            }
            if let delete = tree.structure(named: "Delete") {
                found.append(.delete(region: delete.string(named: "RegionName") ?? ""))
            }
            guard let only = found.first else {
                throw .noReplicaAction
            }
            guard found.count == 1 else { throw .mixedReplicaActions }
            if seen.insert(only).inserted { updates.append(only) }
        }
        return updates
    }
}

extension ServiceError {
    static let noReplicaAction = ServiceError.validation(
        "There are no actions specified in the Replica Update Action of the request."
    )

    static let mixedReplicaActions = ServiceError.validation(
        "Update table operation with more than one type of replica actions not allowed."
    )

    public static let severalReplicas = ServiceError.validation(
        "Update table operation with more than one create or delete replica actions not allowed"
    )

    /// Returns DynamoDB's error for a feature that MRSC tables do not support.
    public static func unsupportedWithMRSC(_ what: String) -> ServiceError {
        .validation("\(what) for global tables with MultiRegionConsistency set to STRONG.")
    }

    public static let replicatedWriteConflict = ServiceError(
        .replicatedWriteConflict,
        "One or more items in this request are being modified by a request in another Region."
    )
}
