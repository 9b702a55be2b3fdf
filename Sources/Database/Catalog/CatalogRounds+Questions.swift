import DynamoAPI
import Placement
import Primitives

/// What is known of the partitions behind a table.
extension CatalogRounds {
    /// Whether a table that is being made can serve.
    mutating func isMade(_ table: TableRecord, _ catalog: Catalog) -> Bool {
        self.isLed(table, catalog)
            && table.options.globals.allSatisfy {
                $0.status == .deleting || self.isComplete($0, of: table, catalog)
            }
            && self.isDue(table.id, .table)
    }

    /// Whether every partition of a table that is being made has a leader.
    func isLed(_ table: TableRecord, _ catalog: Catalog) -> Bool {
        self.readiness.isReady(table.id, catalog.partitions(of: table.id), now: self.now)
    }

    /// Whether every partition of the index has had a leader.
    func isAllocated(_ index: IndexRecord, _ catalog: Catalog) -> Bool {
        self.readiness.isReady(index.id, catalog.partitions(of: index.id), now: nil)
    }

    /// Whether the index has all that its table held when it was made.
    func isComplete(_ index: IndexRecord, of table: TableRecord, _ catalog: Catalog) -> Bool {
        let partitions = [index.id, table.id].flatMap { catalog.partitions(of: $0) }
        return self.readiness.isReady(index.id, partitions, now: self.now)
    }

    /// Whether the indexes of a new replica have all that it was given.
    func isIndexed(_ table: TableRecord, _ global: GlobalState, _ catalog: Catalog) -> Bool {
        table.options.globals.allSatisfy(\.isAdded)
            || self.regions(.indexed, of: table.id, global, catalog).contains(self.region)
    }

    /// Whether a partition that served, or was to, has no leader, and may never have one: a
    /// majority of those with whom it was founded have lost their disks.
    private mutating func isLost(_ id: TableID, _ catalog: Catalog) -> Bool {
        var isLost = false
        for partition in catalog.partitions(of: id) where catalog.isUnfounded(partition) {
            // Each is asked about every round, whatever is known of the others.
            if self.readiness.isSilent(id, partition.id, now: self.now) { isLost = true }
        }
        return isLost
    }

    /// A region that this one is to fill and cannot, while another could.
    mutating func deprived(
        of table: TableID,
        _ global: GlobalState,
        _ catalog: Catalog
    ) -> RegionID? {
        let replica = global.replicas.first { replica in
            replica.sponsor == self.region && replica.status == .creating && !replica.isFilled
                && global.givers(for: replica.region).contains { $0 != self.region }
        }
        guard let replica, self.isLost(table, catalog) else { return nil }
        return replica.region
    }

    /// What is being made and can never be, where it is: a majority of those who were to found a
    /// partition have lost their disks, and nobody leads it.
    ///
    /// That is the table if it would not serve without an index that is lost.
    mutating func unfounded(of table: TableRecord, _ catalog: Catalog) -> [TableID] {
        let isNew = table.isReplaceable(in: self.region)
        var indexes: [IndexRecord] = []
        for index in table.options.globals
        where index.status == .creating || isNew && index.status != .deleting {
            if self.isLost(index.id, catalog) { indexes.append(index) }
        }
        let isWhole = isNew && (self.isLost(table.id, catalog) || !indexes.allSatisfy(\.isAdded))
        return isWhole ? [table.id] : indexes.map(\.id)
    }
}
