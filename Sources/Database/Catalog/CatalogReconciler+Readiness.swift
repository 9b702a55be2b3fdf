import DynamoAPI
import Placement
import Primitives

/// Readiness checks on a table's partitions.
extension CatalogReconciler {
    /// Whether a table that is being made can serve.
    mutating func isCreationComplete(_ table: TableRecord, _ catalog: Catalog) -> Bool {
        self.hasLeaders(table, catalog)
            && table.options.globals.allSatisfy {
                $0.status == .deleting || self.isBackfilled($0, of: table, catalog)
            }
            && self.isDue(table.id, .table)
    }

    /// Whether every partition of a table that is being made has a leader.
    func hasLeaders(_ table: TableRecord, _ catalog: Catalog) -> Bool {
        self.readiness.isReady(table.id, catalog.partitions(of: table.id), now: self.now)
    }

    /// Whether every partition of the index has had a leader.
    func isAllocated(_ index: IndexRecord, _ catalog: Catalog) -> Bool {
        self.readiness.isReady(index.id, catalog.partitions(of: index.id), now: nil)
    }

    /// Whether the index has all that its table held when it was made.
    func isBackfilled(_ index: IndexRecord, of table: TableRecord, _ catalog: Catalog) -> Bool {
        let partitions = [index.id, table.id].flatMap { catalog.partitions(of: $0) }
        return self.readiness.isReady(index.id, partitions, now: self.now)
    }

    /// Whether a new replica's indexes cover all backfilled items.
    func isIndexed(_ table: TableRecord, _ global: GlobalState, _ catalog: Catalog) -> Bool {
        table.options.globals.allSatisfy(\.isAdded)
            || self.regions(.indexed, of: table.id, global, catalog).contains(self.region)
    }

    /// Whether a partition is leaderless and a majority of its initial members have lost their
    /// disks.
    private mutating func isLost(_ id: TableID, _ catalog: Catalog) -> Bool {
        var isLost = false
        for partition in catalog.partitions(of: id) where catalog.lacksInitialQuorum(partition) {
            // Check every partition in every pass; do not stop at the first.
            if self.readiness.isSilent(id, partition.id, now: self.now) { isLost = true }
        }
        return isLost
    }

    /// Returns a region that this region cannot backfill but another region could.
    mutating func regionNeedingNewSource(
        of table: TableID,
        _ global: GlobalState,
        _ catalog: Catalog
    ) -> RegionID? {
        let replica = global.replicas.first { replica in
            replica.backfillSource == self.region && replica.status == .creating && !replica.isBackfilled
                && global.backfillCandidates(for: replica.region).contains { $0 != self.region }
        }
        guard let replica, self.isLost(table, catalog) else { return nil }
        return replica.region
    }

    /// Returns the new table or indexes with a leaderless partition that lost its initial quorum.
    ///
    /// Returns the table itself if it cannot serve without a lost index.
    mutating func lostDuringCreation(of table: TableRecord, _ catalog: Catalog) -> [TableID] {
        let isNew = table.isReplaceable(in: self.region)
        var indexes: [IndexRecord] = []
        for index in table.options.globals
        where index.status == .creating || isNew && index.status != .deleting {
            if self.isLost(index.id, catalog) { indexes.append(index) }
        }
        let isTableLost = isNew && (self.isLost(table.id, catalog) || !indexes.allSatisfy(\.isAdded))
        return isTableLost ? [table.id] : indexes.map(\.id)
    }
}
