/// One entry of `ReplicaUpdates`.
public enum ReplicaUpdate: Equatable, Sendable {
    case create(region: String)
    /// Of its settings only what it may read has an effect here.
    case update(region: String)
    case delete(region: String)

    public var region: String {
        switch self {
        case .create(let region), .update(let region), .delete(let region): region
        }
    }
}

/// What a replica may read of its table, or of one global index.
public struct ReplicaReads: Equatable, Sendable {
    public var index: String?
    /// `ProvisionedThroughputOverride`.
    public var units: UInt64?
    /// `OnDemandThroughputOverride`; -1 stands for no bound of its own.
    public var unitsMax: Int?

    public init(index: String?, units: UInt64? = nil, unitsMax: Int? = nil) {
        self.index = index
        self.units = units
        self.unitsMax = unitsMax
    }

    /// Those of the one action that `ReplicaUpdates` may have.
    static func all(_ trees: [RequestTree]) throws(ServiceError) -> [ReplicaReads] {
        guard let action = trees.first?.structure("Create") ?? trees.first?.structure("Update")
        else { return [] }
        var all: [ReplicaReads] = []
        for (place, tree) in ([action] + (action.structures("GlobalSecondaryIndexes") ?? []))
            .enumerated()
        {
            let units = tree.structure("ProvisionedThroughputOverride")?.integer(
                "ReadCapacityUnits"
            )
            let bound = tree.structure("OnDemandThroughputOverride")?.integer("MaxReadRequestUnits")
            if let bound, bound < 1, bound != -1 {
                throw .invalid(
                    "Requested MaxReadRequestUnits for OnDemandThroughput for table is outside of "
                        + "valid range"
                )
            }
            guard units != nil || bound != nil else { continue }
            all.append(
                ReplicaReads(
                    index: place == 0 ? nil : tree.string("IndexName"),
                    units: units.map { UInt64($0) },
                    unitsMax: bound
                )
            )
        }
        return all
    }
}

extension ReplicaUpdate {
    /// Reads `ReplicaUpdates`; three are as many as more.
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
            if updates.count < 3, !updates.contains(only) { updates.append(only) }
        }
        return updates
    }
}

extension ServiceError {
    public static let severalReplicas = ServiceError.validation(
        "Update table operation with more than one create or delete replica actions not allowed"
    )

    /// The service's words for what a strong table does not go with.
    public static func notStrong(_ what: String) -> ServiceError {
        .validation("\(what) for global tables with MultiRegionConsistency set to STRONG.")
    }

    public static let replicatedWriteConflict = ServiceError(
        .replicatedWriteConflict,
        "One or more items in this request are being modified by a request in another Region."
    )
}
