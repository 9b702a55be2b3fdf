import Catalog
import Groups
import Placement
import Primitives
import Service
import Tables

/// One node's part in the splits and merges of its region.
///
/// The leaders of parents say again and again how far they are, and the catalog's leader makes
/// commands of that (`LineageRounds`).
struct SuccessionDesk {
    private var rounds: LineageRounds

    init(conflictsKeptFor: Nanoseconds) {
        self.rounds = LineageRounds(conflictsKeptFor: conflictsKeptFor)
    }

    /// For so long a retired partition stays for the sake of its conflicts.
    mutating func keepConflicts(for span: Nanoseconds) { self.rounds.conflictsKeptFor = span }

    // MARK: At the catalog's leader

    mutating func take(_ report: LineageReport, _ catalog: Catalog, _ turn: borrowing Turn)
        -> LineageCommand?
    {
        self.rounds.take(report, catalog, now: turn.now, wall: turn.wall)
    }

    /// Gives up what gets nowhere.
    mutating func round(_ catalog: Catalog, _ turn: borrowing Turn) -> [LineageCommand] {
        self.rounds.round(catalog, now: turn.now, wall: turn.wall)
    }

    // MARK: At the leaders of parents

    /// Of all parents that are led here, retired ones too.
    static func reports(
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ triggers: TriggerDesk,
        _ turn: inout Turn
    ) -> [LineageReport] {
        var reports = catalog.lineage.underWay.flatMap(\.parents).compactMap { id in
            groups[id].flatMap { Self.report(ofParent: $0, now: turn.now) }
        }
        for retired in catalog.lineage.retired {
            guard let group = groups[retired.id], group.leads(turn.peers, now: turn.now),
                group.partition != nil
            else { continue }
            let readers = catalog.streamedTable(retired.home)?.streamReaders ?? []
            let discharge = Discharge(
                indexes: group.hasFedIndexes || group.isSealed,
                regions: group.hasFedRegions || group.isSealed,
                triggers: readers.filter { triggers.isDone($0, in: group) }.map(\.number)
            )
            let remains = retired.isDischarged ? Self.remains(of: group, &turn) : .more
            // For a day there may be nothing new to say.
            if remains != .more || catalog.discharged(retired, discharge) != retired {
                reports.append(.retired(retired.id, discharge, remains))
            }
        }
        return reports
    }

    static func report(ofParent group: GroupReplica, now: Instant) -> LineageReport? {
        guard let (succession, progress) = group.handoverProgress(now: now) else { return nil }
        let told: LineageReport.Progress =
            switch progress {
            case .copying: .copying
            case .caughtUp: .caughtUp
            case .drained: .drained
            case .handedOver: .handedOver
            }
        return .parent(group.id, of: succession, told)
    }

    private static func remains(of group: GroupReplica, _ turn: inout Turn) -> LineageReport.Remains
    {
        guard group.shards.isEmpty, let partition = group.partition,
            partition.unarchivedAfter == nil
        else { return .more }
        do throws(StoreError) {
            if try partition.hasDecisions(turn.store) { return .more }
        } catch {
            turn.failure = error
            return .more
        }
        return partition.ledger.entries > 0 ? .conflicts : .nothing
    }
}
