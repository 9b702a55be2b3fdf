import DynamoAPI
public import GlobalReplication
public import Placement
public import Primitives

/// Converges the regions' records of a global table.
extension CatalogReconciler {
    /// The action to take after merging another region's record of a table.
    public enum RecordMergeAction {
        case propose(CatalogCommand)
        /// The sender was removed but does not know it, because updates go only to members.
        case sendRecord(TableRecord)
        /// The local record already includes all of the sender's changes.
        case confirm(VersionVector, digest: UInt64)
    }

    public mutating func mergeRemoteRecord(
        _ record: TableRecord,
        global: GlobalTableState,
        from region: RegionID,
        into table: TableRecord,
        catalog: Catalog,
        layout: ClusterLayout
    ) -> RecordMergeAction {
        self.recordConfirmedVersion(
            global.version,
            digest: record.sharedDigest,
            of: table,
            in: region
        )
        var next = table.mergedKeepingNewReplicas(with: record, in: self.region, layout: layout)
        guard next != table, let merged = next.global else {
            guard table.global?[region] != nil else { return .sendRecord(table.shared) }
            return .confirm(table.global?.version ?? global.version, digest: table.sharedDigest)
        }
        if self.delay > 0 { next.keepPreviousCapacity(of: table, in: self.region) }
        if let kept = self.reapplyingLostDisassociation(of: table, in: next)
            ?? self.undoingProtectedReplicaDelete(of: next)
            ?? self.reapplyingLostReplicaDeletes(of: table, in: next)
        {
            return .propose(self.makeChangeCommand(from: next, to: kept))
        }
        // If the backfill source is gone, the next pass selects another.
        guard !merged.hasLostBackfillSource(self.region, among: self.formerRegions) else {
            return .propose(.changeTable(next))
        }
        // What follows for this region is a change of its own, made in the same command.
        let step = merged.nextMembershipStep(
            in: self.region,
            informed: [],
            filled: [],
            complete: [],
            isReady: next.status != .creating && next.options.globals.allSatisfy(\.isAdded)
                && !next.needsNewBackfill(in: self.region)
                && self.allPartitionsHaveLeaders(of: table, in: catalog)
        )
        switch step {
        case .wait: return .propose(.changeTable(next))
        // A replica that has served is removed by a later pass, once its transactions have ended.
        case .leave where merged.status(of: self.region) == .deleting:
            return .propose(.changeTable(next))
        case .leave: return .propose(self.makeDeleteCommand(for: table))
        case .change(let own):
            let before = next
            next.global = own
            return .propose(self.makeChangeCommand(from: before, to: next))
        }
    }

    /// Repeats this region's deletions of replicas that a concurrent change has overwritten.
    ///
    /// A replica's status shares its timestamp with its replication permission. A region that
    /// deliberately cancels its deletion also requests a repair, and stays.
    private func reapplyingLostReplicaDeletes(of table: TableRecord, in merged: TableRecord)
        -> TableRecord?
    {
        guard let before = table.global, let after = merged.global, !table.isStrong,
            after.status(of: self.region) == .active
        else { return nil }
        var next = merged
        for replica in before.replicas
        where replica.status == .deleting && replica.region != self.region {
            let deletedAt = before.lastChangeTimestamp(of: .replica(replica.region))
            guard deletedAt.region == self.region,
                after.lastChangeTimestamp(of: .repair) < deletedAt,
                let current = after[replica.region], current.status == .active,
                current.joined == replica.joined, !current.isProtected,
                current.disassociation == nil
            else { continue }
            next.global?.setStatus(of: replica.region, to: .deleting)
        }
        return next == merged ? nil : next
    }

    /// Reactivates a deletion-protected replica that another region deleted before it learned of
    /// the protection.
    private func undoingProtectedReplicaDelete(of table: TableRecord) -> TableRecord? {
        guard table.settings.isDeletionProtected, !table.isStrong,
            table.global?.status(of: self.region) == .deleting
        else { return nil }
        var next = table
        next.global?.setStatus(of: self.region, to: .active)
        next.global?.requestAntiEntropyRepair()
        return next
    }

    /// Records that another region has a version of the named table.
    public mutating func handleVersionAck(
        _ version: VersionVector,
        digest: UInt64,
        of name: String,
        id: GlobalTableID,
        in region: RegionID,
        catalog: Catalog
    ) {
        guard let table = catalog.table(named: name, globalID: id) ?? catalog.table(named: name)
        else {
            return
        }
        if table.global?.id == id {
            self.recordConfirmedVersion(version, digest: digest, of: table, in: region)
        } else if catalog.bug == .namesakeConfirmed {
            // As late as where the changes of each table are counted from one on.
            let late = VersionVector(HybridTimestamp(time: .max, region: self.region))
            self.confirmations.recordConfirmation(late, of: table.id, in: region)
        }
    }

    /// Removes a region that reports having no replica, if its entry still has the timestamp
    /// `listed`.
    public func removeAbsentReplica(
        _ region: RegionID,
        listed: HybridTimestamp,
        from name: String,
        id: GlobalTableID,
        catalog: Catalog
    ) -> CatalogCommand? {
        // Ignore a late response if the replica's entry has changed since.
        guard let table = catalog.table(named: name, globalID: id), let global = table.global,
            global[region] != nil, global.lastChangeTimestamp(of: .replica(region)) == listed
        else { return nil }
        var next = table
        next.global?.removeRegion(region)
        if global.status(of: region) == .active || global[region]?.deniedSince != nil {
            next.global?.requestAntiEntropyRepair()
        }
        return self.makeChangeCommand(from: table, to: next)
    }
}
