import DynamoAPI
import Placement
import Primitives

/// Tables become strong with both other regions at once, and give both up at once.
///
/// Source: findings 257 to 261 of ack-api-quirks, run against the service in October 2026.
extension ControlPlane {
    /// Changes the regions of a table that is strong, or is to be.
    ///
    /// - Returns: the regions in which its name must be free.
    func changeStrongRegions(
        of table: inout TableRecord,
        _ request: UpdateTableRequest,
        hasItems: Bool
    ) throws(ServiceError) -> [RegionID] {
        guard request.consistency == nil || !table.isGlobal else {
            throw .validation(
                "MultiRegionConsistency parameter is unsupported on existing global table"
            )
        }
        guard request.isStrong else {
            try self.dissolve(&table, request)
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
            others.append(try self.otherRegion(named: update.region))
        }
        try self.checkMayBeStrong(table, hasItems: hasItems)
        // Nothing that is said of the regions that it had before concerns it.
        var global = GlobalState(GlobalTableID(region: own, table: table.id, createdAt: self.wall))
        global.strong = StrongRegions(voters: [own] + others, hasWitness: request.witness != nil)
        for region in others { global.add(region, sponsor: own, at: self.wall) }
        table.global = global
        return Array(others.prefix(request.replicas.count))
    }

    private func checkMayBeStrong(_ table: TableRecord, hasItems: Bool) throws(ServiceError) {
        guard table.options.locals.isEmpty else {
            throw .notStrong("Local secondary indexes are not supported")
        }
        guard table.options.timeToLive == nil else { throw .strongTimeToLive }
        guard !hasItems else { throw .notStrong("Tables that contain items are not supported") }
        try self.checkWritesScale(table)
        guard self.catalog.groups(of: table.id).allSatisfy({ $0.generation == 0 }) else {
            throw .notStrong("Tables whose partitions were split or merged are not supported")
        }
        guard self.catalog.tables.count(where: \.isStrong) < TableLimits.strongTablesMax else {
            throw ServiceError(
                .limitExceeded,
                "Subscriber limit exceeded: There is a limit of \(TableLimits.strongTablesMax) "
                    + "global tables with MultiRegionConsistency set to STRONG"
            )
        }
    }

    private func dissolve(_ table: inout TableRecord, _ request: UpdateTableRequest)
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
            table.global?.mark(witness, .deleting)
        }
        guard table.global?.isLast(self.catalog.region) == true else { throw .strongReplicaAlone }
    }
}

extension ServiceError {
    static let strongTimeToLive = ServiceError.notStrong("Time To Live is not supported")
    static let strongReplicaAlone = ServiceError.notStrong(
        "Deletion of only one table replica is not supported"
    )
}
