public import DynamoAPI
import Placement
import Primitives

/// Adds or removes both other regions of a strong table in one step.
///
/// Source: findings 257 to 261 of ack-api-quirks, run against DynamoDB in October 2026.
extension ControlPlane {
    /// Changes the regions of a table that is strong, or is to be.
    ///
    /// - Returns: the regions in which its name must be free.
    func changeMRSCRegions(
        of table: inout TableRecord,
        by request: UpdateTableRequest,
        hasItems: Bool
    ) throws(ServiceError) -> [RegionID] {
        guard request.consistency == nil || !table.isGlobal else {
            throw .validation(
                "MultiRegionConsistency parameter is unsupported on existing global table"
            )
        }
        guard request.isStrong else {
            try self.removeMRSCReplicas(of: &table, by: request)
            return []
        }
        let own = self.catalog.region
        guard request.witness?.region != self.regionName else {
            throw .validation(
                "Cannot add a witness in the same region as an existing replica when creating a "
                    + "global table with MultiRegionConsistency set to STRONG."
            )
        }
        var others: [RegionID] = []
        for update in request.replicas + (request.witness.map { [$0] } ?? []) {
            others.append(try self.resolveRemoteRegion(named: update.region))
        }
        try self.checkMRSCEligibility(table, hasItems: hasItems)
        // A new ID keeps messages about the table's former replicas from affecting it.
        var global = GlobalTableState(
            GlobalTableID(region: own, table: table.id, createdAt: self.wall)
        )
        global.strong = MRSCRegions(voters: [own] + others, hasWitness: request.witness != nil)
        for region in others { global.addRegion(region, backfillSource: own, at: self.wall) }
        table.global = global
        return Array(others.prefix(request.replicas.count))
    }

    private func checkMRSCEligibility(_ table: TableRecord, hasItems: Bool) throws(ServiceError) {
        guard table.options.locals.isEmpty else {
            throw .unsupportedWithMRSC("Local secondary indexes are not supported")
        }
        guard table.options.timeToLive == nil else { throw .strongTimeToLive }
        guard !hasItems else { throw .strongTableHasItems }
        try self.checkWriteAutoScaling(table)
        guard self.catalog.raftGroups(of: table.id).allSatisfy({ $0.generation == 0 }) else {
            throw .unsupportedWithMRSC(
                "Tables whose partitions were split or merged are not supported"
            )
        }
        guard self.catalog.tables.count(where: \.isStrong) < TableLimits.strongTablesMax else {
            throw ServiceError(
                .limitExceeded,
                "Subscriber limit exceeded: There is a limit of \(TableLimits.strongTablesMax) "
                    + "global tables with MultiRegionConsistency set to STRONG"
            )
        }
    }

    private func removeMRSCReplicas(of table: inout TableRecord, by request: UpdateTableRequest)
        throws(ServiceError)
    {
        let witness = table.global?.strong?.witness.flatMap { table.global?[$0]?.region }
        if let named = request.witness?.region, named != witness.map(self.layout.name) {
            throw .validation(
                "Update global table operation failed because one or more witnesses were not part "
                    + "of the global table. Please retry the request without these witnesses: "
                    + "[\(named)]."
            )
        }
        for update in request.replicas {
            guard update == .delete(region: update.region) else {
                throw .validation(
                    "Cannot add replicas to a global table with strong MultiRegionConsistency"
                )
            }
            _ = try self.changeReplicas(of: &table, update)
        }
        if let witness {
            guard request.witness != nil else {
                throw .validation("Update table delete operation does not include all witnesses.")
            }
            table.global?.setStatus(of: witness, to: .deleting)
        }
        guard table.global?.isOnlyRemainingReplica(self.catalog.region) == true else {
            throw .strongReplicaAlone
        }
    }
}

extension ServiceError {
    public static let strongTableHasItems = ServiceError.unsupportedWithMRSC(
        "Tables that contain items are not supported"
    )
    static let strongTimeToLive = ServiceError.unsupportedWithMRSC("Time To Live is not supported")
    static let strongReplicaAlone = ServiceError.unsupportedWithMRSC(
        "Deletion of only one table replica is not supported"
    )
}
