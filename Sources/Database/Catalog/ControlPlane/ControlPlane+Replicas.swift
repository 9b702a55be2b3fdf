public import DynamoAPI
import Placement
import Primitives

/// The regions of a global table, as UpdateTable changes them.
extension ControlPlane {
    /// Changes the regions of a table; returns the one that a replica is added in.
    func changeReplicas(
        of table: inout TableRecord,
        _ update: ReplicaUpdate
    ) throws(ServiceError) -> RegionID? {
        let isOfSettings = update == .update(region: self.regionName) && table.isGlobal
        let region =
            isOfSettings ? self.catalog.region : try self.resolveRemoteRegion(named: update.region)
        let own = self.catalog.region
        let id = GlobalTableID(region: own, table: table.id, createdAt: table.createdAt)
        var global = table.global ?? GlobalTableState(id)
        let isMember = global[region] != nil && global.strong?.witness != region
        switch update {
        case .create:
            guard !isMember else { throw .replicaExists(table.name) }
            try self.checkWriteAutoScaling(table)
            global.addRegion(region, backfillSource: own, at: self.wall)
            table.global = global
            // DynamoDB also enables the stream, because its replication reads it.
            table.settings.stream =
                table.settings.stream ?? self.newStream(.newAndOldImages, of: table.name)
            return region
        case .delete:
            guard isMember, let replica = global[region] else {
                throw .replicaNotFound(update.region, of: table)
            }
            guard !replica.isProtected else { throw .protectedTable }
            global.setStatus(of: region, to: .deleting)
            table.global = global
        case .update:
            guard isMember else { throw .replicaNotFound(update.region, of: table) }
        }
        return nil
    }

    func resolveRemoteRegion(named name: String) throws(ServiceError) -> RegionID {
        guard name != self.regionName else {
            throw .validation(
                "Cannot add or delete the local region through ReplicaUpdates. "
                    + "Use CreateTable, DeleteTable, or UpdateTable as required."
            )
        }
        guard let region = self.layout.region(named: name) else {
            throw .validation(
                "Region \(name) is not supported. The latest version of global tables are "
                    + "only supported in the following regions: ["
                    + self.layout.currentRegions.joined(separator: ", ") + "]"
            )
        }
        return region
    }

    /// Requires on-demand or auto-scaled write capacity, because replicated writes consume it too.
    func checkWriteAutoScaling(_ table: TableRecord) throws(ServiceError) {
        guard table.settings.billingMode == .provisioned else { return }
        for holder in table.capacityOwners where table.indexRecord(for: holder)?.status != .deleting
        {
            let scaling = table[holder].state.scaling
            guard scaling.contains(where: { $0.isWrite && $0.region == self.regionName }) else {
                throw .validation(
                    "\(holder == .table ? "Table" : "GSI") write capacity should either be "
                        + "Pay-Per-Request or AutoScaled."
                )
            }
        }
    }
}

extension ServiceError {
    static let protectedTable = ServiceError.validation(
        "Resource cannot be deleted as it is currently protected against deletion. Disable "
            + "deletion protection first."
    )

    public static let resourceChanging = ServiceError(
        .resourceInUse,
        "The resource which you are attempting to change is in use."
    )

    public static func replicaExists(_ table: String) -> ServiceError {
        .validation(
            "Failed to create a the new replica of table with name: ‘\(table)’ because one or "
                + "more replicas already existed as tables."
        )
    }

    fileprivate static func replicaNotFound(_ region: String, of table: TableRecord) -> ServiceError
    {
        guard table.isGlobal else {
            return .validation(
                "Replica specified in the Replica Update or Replica Delete action of the request "
                    + "was not found."
            )
        }
        return .validation(
            "Update global table operation failed because one or more replicas were not part of "
                + "the global table. Please retry the request without these replicas: [\(region)]."
        )
    }
}
