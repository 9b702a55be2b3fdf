import DynamoAPI
public import GlobalReplication
public import Primitives

/// Converges the regions' records of a global table.
extension CatalogReconciler {
    /// The action to take after merging another region's record of a table.
    public enum MergeAction {
        case propose(CatalogCommand)
        /// The sender was removed but does not know it, because updates go only to members.
        case sendRecord(TableRecord)
        /// The sender has nothing that is not here.
        case confirm(VersionVector, digest: UInt64)
    }

    public mutating func merge(
        _ record: TableRecord,
        _ global: GlobalState,
        from region: RegionID,
        into table: TableRecord,
        _ catalog: Catalog
    ) -> MergeAction {
        self.recordVersion(global.version, digest: record.sharedDigest, of: table, in: region)
        var next = table.merged(with: record)
        guard next != table, let merged = next.global else {
            guard table.global?[region] != nil else { return .sendRecord(table.shared) }
            return .confirm(table.global?.version ?? global.version, digest: table.sharedDigest)
        }
        if self.delay > 0 { next.retainCapacity(of: table, in: self.region) }
        if let kept = self.resumingDisassociation(of: table, in: next) ?? self.revertingProtectedDeletion(of: next) {
            return .propose(self.changeCommand(next, to: kept))
        }
        // If the backfill source is gone, the next pass selects another.
        guard !merged.isOrphaned(self.region, by: self.former) else {
            return .propose(.changeTable(next))
        }
        // What follows for this region is a change of its own, made in the same command.
        let step = merged.nextStep(
            in: self.region,
            informed: [],
            filled: [],
            complete: [],
            isReady: next.status != .creating && next.options.globals.allSatisfy(\.isAdded)
                && !next.mustRejoin(in: self.region) && self.hasLeaders(table, catalog)
        )
        switch step {
        case .wait: return .propose(.changeTable(next))
        case .leave: return .propose(self.deleteCommand(for: table))
        case .change(let own):
            let before = next
            next.global = own
            return .propose(self.changeCommand(before, to: next))
        }
    }

    /// Reactivates a deletion-protected replica that another region deleted before it learned of
    /// the protection.
    private func revertingProtectedDeletion(of table: TableRecord) -> TableRecord? {
        guard table.settings.isDeletionProtected, !table.isStrong,
            table.global?.status(of: self.region) == .deleting
        else { return nil }
        var next = table
        next.global?.setStatus(of: self.region, to: .active)
        next.global?.requestRepair()
        return next
    }

    /// Records that another region has a version of the named table.
    public mutating func handleConfirmation(
        _ version: VersionVector,
        digest: UInt64,
        of name: String,
        _ id: GlobalTableID,
        in region: RegionID,
        _ catalog: Catalog
    ) {
        guard let table = catalog.table(named: name, id) ?? catalog.table(named: name) else {
            return
        }
        if table.global?.id == id {
            self.recordVersion(version, digest: digest, of: table, in: region)
        } else if catalog.bug == .namesakeConfirmed {
            // As late as where the changes of each table are counted from one on.
            let late = VersionVector(HybridTimestamp(time: .max, region: self.region))
            self.confirmations.record(late, of: table.id, in: region)
        }
    }

    /// Removes a region that reports having no replica, if its entry still has the timestamp
    /// `listed`.
    public func handleWithdrawal(
        _ region: RegionID,
        listed: HybridTimestamp,
        from name: String,
        _ id: GlobalTableID,
        _ catalog: Catalog
    ) -> CatalogCommand? {
        // Ignore a late response if the replica's entry has changed since.
        guard let table = catalog.table(named: name, id), let global = table.global,
            global[region] != nil, global.timestamp(of: .replica(region)) == listed
        else { return nil }
        var next = table
        next.global?.remove(region)
        if global.status(of: region) == .active || global[region]?.deniedSince != nil {
            next.global?.requestRepair()
        }
        return self.changeCommand(table, to: next)
    }
}
