import DynamoAPI
public import Placement
public import Primitives

/// Derives the metadata of a cluster that is rebuilt after a power cut.
extension Catalog {
    /// Gives an empty catalog the layout's final ring, and partition IDs that `old` never used.
    public mutating func continueAfterRepair(of old: Catalog, layout: ClusterLayout) {
        precondition(self.version == 0, "a repair starts from an empty catalog")
        self.map = PartitionMap(succeeding: old.map)
        let members = layout.members.filter { $0.region == self.region }
        self.nodeList.applyDesiredNodes(
            members.map { .init($0.ringMember, $0.state) },
            layoutVersion: layout.version,
            at: 0
        )
        self.nodeList.changePhase(of: members.map(\.id), from: .joining, to: .filling, at: 0)
        self.nodeList.finishRebalance()
    }
}

extension TableRecord {
    /// Returns the record from which a repair creates an active table with active indexes.
    public func afterRepair(global: GlobalTableState?) -> TableRecord {
        var next = self
        (next.status, next.global, next.backfillLostAt) = (.active, global, nil)
        next.options.resetForCreation()
        next.options.load = self.options.load
        for slot in next.options.globals.indices { next.options.globals[slot].status = .active }
        if next.options.archive.take() != nil {
            // An archive cannot continue with new partitions. This changes the `TableId`, so the
            // backup service closes the archive as that of a deleted table.
            next.createdAt = WallTime(nanoseconds: self.createdAt.nanoseconds + 1)
        }
        return next
    }
}

extension GlobalTableState {
    /// Returns the state in which the remaining replicas among `regions` are active.
    public func afterRepair(in regions: [RegionID]) -> GlobalTableState {
        var next = self
        next.replicas.removeAll {
            $0.status == .deleting || $0.isLost || !regions.contains($0.region)
        }
        if next.replicas.map(\.region) == [self.strong?.witness] { next.replicas = [] }
        for slot in next.replicas.indices {
            (next.replicas[slot].status, next.replicas[slot].isBackfilled) = (.active, true)
            next.replicas[slot].disassociation = nil
        }
        return next
    }
}
