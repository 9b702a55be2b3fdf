import Catalog
import DynamoAPI
import GlobalConsensus
import Placement
import Primitives
import RaftGroups

/// Requests that delete the other two regions of a strong table, at the leader of the catalog.
///
/// Catalogs go by the last writer, so two of them could each give the other up, and both go on
/// writing. So the shared log of the table's first partition names the one region that survives.
/// That region's voter reports it until its catalog has the others leave, also if nobody waits.
struct DissolveDesk {
    /// What has come of a request.
    enum Outcome {
        case survives(TableRecord)
        /// Another region does, or the table is gone: the request is to be decided anew.
        case overtaken
        /// It may still take effect.
        case undecided
    }

    /// One for a table at most.
    private var waiting: [(table: TableID, request: CatalogRequest, deadline: Instant)] = []

    /// - Returns: false when another one waits for the table.
    mutating func begin(_ request: CatalogRequest, of table: TableID, now: Instant) -> Bool {
        guard !self.waiting.contains(where: { $0.table == table }) else { return false }
        self.waiting.append((table, request, now + QuorumLimits.patience))
        return true
    }

    /// The requests that need not wait any more.
    mutating func takeEnded(_ catalog: Catalog, now: Instant) -> [(CatalogRequest, Outcome)] {
        var ended: [(CatalogRequest, Outcome)] = []
        self.waiting.removeAll { id, request, deadline in
            guard let table = catalog.table(id), table.serves(in: catalog.region), !table.isLost
            else {
                ended.append((request, .overtaken))
                return true
            }
            let isLast = table.global?.isLast(catalog.region) != false
            guard isLast || deadline <= now else { return false }
            ended.append((request, isLast ? .survives(table) : .undecided))
            return true
        }
        return ended
    }

    /// The partitions whose logs are to be asked: for those who wait, and where a survivor is lost.
    func asked(_ catalog: Catalog, _ groups: GroupTable)
        -> [(partition: PlacedPartition, log: UInt64)]
    {
        let vacant = catalog.tables.filter { table in
            guard let global = table.global, table.isStrong, !table.isWitness(in: catalog.region)
            else { return false }
            // It may have ended the logs before its catalog was heard here.
            let named = catalog.partitions(of: table.id).first.flatMap {
                groups[partition: $0.id]?.survivor
            }
            return named.map { global[$0] == nil } ?? global.lacksSurvivor(in: catalog.region)
        }
        return (self.waiting.compactMap { catalog.table($0.table) } + vacant).compactMap { table in
            guard let first = catalog.partitions(of: table.id).first, let global = table.global
            else { return nil }
            return (first, global.id.sharedLog)
        }
    }

    /// What the voters here have to tell the catalog's leader.
    static func reports(_ catalog: Catalog, _ groups: GroupTable) -> [Message] {
        groups.partitions.compactMap { group in
            guard let group, group.survivor == catalog.region,
                let table = catalog.table(group.home), let global = table.global,
                !global.isLast(catalog.region)
            else { return nil }
            let since = global.id.createdAt
            return .partitionReport(
                table.id,
                PartitionReport(.survives, group.id, in: catalog.region, at: since)
            )
        }
    }
}

extension ServiceError {
    static let noSurvivor = ServiceError(
        .internalServer,
        "Internal server error: the MRSC table's regions have not agreed that this one keeps it; "
            + "it has no quorum, or a region with an earlier request is down"
    )
}
