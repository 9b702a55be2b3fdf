import Catalog
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
public import Primitives
import RaftGroups

/// What a node's host tells of archives.
public enum ArchiveEvent: Equatable, Sendable {
    /// The vault has taken a partition's block, or says why not.
    case written(PartitionID, sequence: UInt64, failure: String?)
    /// Somebody waits for an archive to reach a moment that is past.
    case wanted(archive: UInt64, WallTime)
}

/// How far the replicas of one node are with an archive.
public struct ArchiveReport: Equatable, Sendable {
    /// The partitions that have the table's keys, as this node's copy of the catalog says.
    public var partitions: [PartitionID] = []
    /// Those that a copy of the store here would have, each with its watermark.
    public var held: [PartitionID: WallTime] = [:]
    /// Why the vault does not take what a leader here has for it.
    public var failure: String?
    /// Whether a leader here cannot confirm that it has all acknowledged writes of an MRSC table.
    public var lacksQuorum = false
}

/// One node's part in backups: it keeps nothing, and drives the readers of those that it leads.
enum ArchiveDesk {
    static func take(
        _ event: ArchiveEvent,
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ turn: inout Turn
    ) {
        switch event {
        case .written(let partition, let sequence, let failure):
            groups[partition: partition]?.archived(sequence, failure: failure, &turn)
        case .wanted(let archive, let moment):
            guard let table = self.table(of: archive, catalog) else { return }
            // A moment that is to come would have the watermark raised all the time until then.
            let wanted = min(moment, turn.clocks.exact)
            for partition in catalog.groups(of: table) {
                groups[partition: partition.id]?.tendArchive(wanted: wanted, &turn)
            }
        }
    }

    static func tick(_ groups: GroupTable, _ turn: inout Turn) {
        for case let group? in groups.partitions where group.isArchived { group.tendArchive(&turn) }
    }

    /// What the catalog's leader waits for, of tables that are loaded or deleted.
    static func reports(
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ turn: borrowing Turn
    ) -> [Message] {
        let region = turn.settings.region
        var messages: [Message] = []
        for position in catalog.layouts.indices
        where catalog.layouts[position].awaitsLoadOrArchive {
            let table = catalog.tables[position]
            for partition in catalog.writers(of: table.id) {
                guard let group = groups[partition: partition.id],
                    group.leadsAlone(turn.peers, now: turn.now)
                else { continue }
                let isLoaded = table.options.load != nil
                let isDone =
                    isLoaded
                    ? !group.kin.awaitsIndexes && group.hasIndexed(table.options.globals.map(\.id))
                    : group.hasArchivedAll
                guard isDone else { continue }
                let progress: PartitionReport.Progress = isLoaded ? .indexed : .archived
                let report = PartitionReport(progress, group.id, in: region, at: table.createdAt)
                messages.append(.partitionReport(table.id, report))
            }
        }
        return messages
    }

    /// Nil while this copy of the catalog has no table with that archive.
    static func report(on archive: UInt64, _ catalog: Catalog, _ groups: GroupTable)
        -> ArchiveReport?
    {
        guard let table = self.table(of: archive, catalog) else { return nil }
        var report = ArchiveReport(partitions: catalog.partitions(of: table).map(\.id))
        for partition in catalog.groups(of: table) {
            guard let group = groups[partition: partition.id], !group.isInstalling,
                group.partition.archiving.id == archive
            else { continue }
            if group.holdsKeys { report.held[group.id] = group.partition.archiving.watermark }
            report.failure = report.failure ?? group.archiveFailure
            if group.archiveLacksQuorum { report.lacksQuorum = true }
        }
        return report
    }

    private static func table(of archive: UInt64, _ catalog: Catalog) -> TableID? {
        catalog.tables.first { $0.options.archive?.id == archive }?.id
    }
}
