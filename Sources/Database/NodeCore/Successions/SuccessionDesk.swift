import Catalog
import DynamoAPI
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// What the leaders of parents say again and again of how far their splits and merges are.
///
/// The catalog's leader makes commands of that (`LineageRounds`).
enum SuccessionDesk {

    /// Of all parents that are led here, retired ones too.
    static func reports(
        _ catalog: Catalog,
        _ groups: GroupTable,
        _ triggers: TriggerDesk,
        _ turn: inout Turn
    ) -> [LineageReport] {
        var reports = catalog.lineage.underWay.flatMap(\.parents).compactMap { id in
            groups[partition: id].flatMap { Self.report(ofParent: $0, now: turn.now) }
        }
        for retired in catalog.lineage.retired {
            guard let group = groups[partition: retired.id], group.leads(turn.peers, now: turn.now)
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

    static func report(ofParent group: PartitionReplica, now: Instant) -> LineageReport? {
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

    private static func remains(of group: PartitionReplica, _ turn: inout Turn)
        -> LineageReport.Remains
    {
        guard group.shards.isEmpty, group.partition.unarchivedAfter == nil else { return .more }
        do throws(StoreError) {
            if try group.partition.hasDecisions(turn.store) { return .more }
        } catch {
            turn.failure = error
            return .more
        }
        return group.partition.ledger.entries > 0 ? .conflicts : .nothing
    }
}
