import Catalog
import Groups
import Placement
import Primitives
import Service
import Tables

/// Splits and merges: what replicas are told of them, and what their leaders tell the catalog.
extension Node {
    // MARK: From the catalog

    func kin(of id: PartitionID) -> Kin {
        let lineage = self.catalog.lineage
        var kin = Kin()
        kin.version = self.catalog.version
        if let succession = lineage.succession(of: id) {
            kin.heirs = succession.heirs.compactMap { self.catalog.map.partition($0) }
            kin.isDraining = succession.phase != .filling
            kin.isClosing = succession.phase == .closing
        }
        let retired = lineage.retirement(of: id)
        kin.isRetired = retired != nil
        kin.isDischarged = retired?.isDischarged == true
        kin.isFilled = lineage.isFilled(id)
        let ancestors = self.catalog.ancestors(of: id)
        kin.awaitsIndexes = kin.isFilled || ancestors.contains(where: \.owesIndexes)
        kin.awaitsRegions = kin.isFilled || ancestors.contains(where: \.owesRegions)
        kin.triggersDone = ancestors.first?.triggersDone.filter { trigger in
            ancestors.allSatisfy { $0.triggersDone.contains(trigger) }
        }
        return kin
    }

    mutating func follow(_ change: Catalog.LineageChange) {
        for id in change.dropped { self.drop(id) }
        self.foundPartitions(change.founded.compactMap { self.catalog.map.partition($0) })
        self.lineageChanged(of: change.home)
    }

    mutating func lineageChanged(of home: TableID) {
        for partition in self.catalog.groups(of: home) {
            self.groups[partition.id]?.follow(self.kin(of: partition.id), &self.turn)
        }
    }

    // MARK: To the catalog

    /// Repeats how far parents are, and at the catalog's leader gives up what gets nowhere.
    mutating func reportLineage() {
        let lineage = self.catalog.lineage
        for id in lineage.underWay.flatMap(\.parents) {
            if let group = self.groups[id] { self.reportHandover(group) }
        }
        for retired in lineage.retired {
            guard let group = self.groups[retired.id] else { continue }
            self.report(retired, group)
        }
        guard self.leadsCatalog(now: self.turn.now) else { return }
        for command in self.successions.round(
            self.catalog,
            now: self.turn.now,
            wall: self.turn.wall
        ) {
            self.proposeToCatalog(.lineage(command), .internalChange)
        }
    }

    mutating func reportHandover(_ group: GroupReplica) {
        guard let (succession, progress) = group.handoverProgress(now: self.turn.now) else {
            return
        }
        let told: LineageReport.Progress =
            switch progress {
            case .copying: .copying
            case .caughtUp: .caughtUp
            case .drained: .drained
            case .handedOver: .handedOver
            }
        self.tellCatalog(.lineage(.parent(group.id, of: succession, told)))
    }

    private mutating func report(_ retired: RetiredPartition, _ group: GroupReplica) {
        guard group.leads(self.turn.peers, now: self.turn.now), let partition = group.partition
        else { return }
        let triggers = self.catalog.streamedTable(retired.home)?.streamReaders ?? []
        let discharge = Discharge(
            indexes: group.hasFedIndexes || group.isSealed,
            regions: group.hasFedRegions || group.isSealed,
            triggers: triggers.filter { self.triggers.isDone($0, in: group) }.map(\.number)
        )
        var remains = LineageReport.Remains.more
        if retired.isDischarged, group.shards.isEmpty {
            do throws(StoreError) {
                if try !partition.hasDecisions(self.turn.store) {
                    remains = partition.ledger.entries > 0 ? .conflicts : .nothing
                }
            } catch {
                self.turn.failure = error
            }
        }
        // For a day there may be nothing new to say.
        guard remains != .more || self.catalog.discharged(retired, discharge) != retired else {
            return
        }
        self.tellCatalog(.lineage(.retired(retired.id, discharge, remains)))
    }

    mutating func take(_ report: LineageReport) {
        guard self.catalogLeader == self.settings.id,
            let command = self.successions.take(
                report,
                self.catalog,
                now: self.turn.now,
                wall: self.turn.wall
            )
        else { return }
        self.proposeToCatalog(.lineage(command), .internalChange)
    }
}
