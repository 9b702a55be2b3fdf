import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import Placement
import Primitives
import RaftGroups

/// Reports `ReplicaStatusPercentProgress` for replicas that are being created.
extension Node {
    func describeBackfills(of table: TableRecord, in description: inout TableDescription) {
        for (position, shown) in description.replicas.enumerated() where shown.status == .creating {
            let region = self.settings.layout.region(named: shown.region)
            description.replicas[position].progressPercent = table.global?.destinations
                .first { $0.region == region }.flatMap {
                    self.backfillPercent(of: table.id, to: $0)
                }
        }
    }

    /// Returns the share of the key space that a new replica is known to have, or nil if unknown.
    ///
    /// The result is a lower bound. A partition that another node leads counts only after it has
    /// reported the end of its backfill, and other regions learn only of the end of all of them.
    private func backfillPercent(of table: TableID, to replica: GlobalState.Replica) -> Int? {
        guard !replica.isBackfilled else { return 100 }
        guard replica.backfillSource == self.settings.region else { return nil }
        let shares = self.catalog.partitions(of: table).compactMap { partition -> UInt64? in
            let isDone = self.reconciler.hasReport(PartitionReport(.filled, partition.id, replica), of: table)
            let group = self.groups[partition: partition.id]
            let position =
                isDone ? UInt64.max : group?.backfillPosition(to: replica.region, replica.joined)
            return position.map { partition.millionths(upTo: $0) }
        }
        guard !shares.isEmpty else { return nil }
        return min(99, Int((shares.reduce(0, +) + 5_000) / 10_000))
    }
}
