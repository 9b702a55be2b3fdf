import Catalog
import DynamoAPI
import GlobalReplication
import PartitionStore
import Primitives
import RaftGroups
import Throttling

/// Changes of other regions, which take the write capacity that clients leave.
extension Gate {
    /// So many units may be taken by what is new in a batch; nil while it has to wait.
    mutating func unitsLeft(
        for batch: ChangeBatch,
        _ group: PartitionReplica,
        _ catalog: Catalog,
        now: Instant
    ) -> Int? {
        guard self.isThrottling, case .following = batch.extent,
            let next = group.partition.firstUndecided(of: batch)
        else { return .max }
        do throws(Refusal) {
            return try self.writeUnitsLeft(at: next, group, for: .replication, catalog, now: now)
        } catch {
            self.count(error, at: next, group)
            return nil
        }
    }

    /// Whether changes that wait may be tried again.
    mutating func hasRoomForChanges(_ group: PartitionReplica, _ catalog: Catalog, now: Instant)
        -> Bool
    {
        (try? self.writeUnitsLeft(at: nil, group, for: .replication, catalog, now: now)) != nil
    }

    mutating func charge(
        _ costs: [RemoteCost],
        _ group: PartitionReplica,
        _ catalog: Catalog,
        now: Instant
    ) {
        guard !costs.isEmpty else { return }
        let home = group.home
        self.capacity.open(home, .write, catalog, now)
        for cost in costs {
            self.chargeWrite(
                halfUnits: Capacity.writeHalfUnits(bytes: cost.bytes),
                cost.indexes,
                at: cost.key,
                group,
                source: .replication,
                catalog,
                now: now
            )
        }
    }
}
