import Catalog
import DataModel
import DynamoAPI
import GlobalConsensus
import GlobalReplication
import PartitionStore
import Primitives
import RaftGroups
import Throttling

/// A write from a shared log, and its outcome in this region.
struct SharedLogWrite {
    private let plan: ItemPlan
    private let outcome: PartitionReplica.SharedOutcome

    /// Executes and charges the writes of an entry, or returns nil if the rest must be retried.
    static func execute(
        _ submission: Submission,
        _ group: PartitionReplica,
        _ admission: inout AdmissionController,
        _ catalog: Catalog,
        _ turn: inout Turn
    ) -> [SharedLogWrite]? {
        guard case .writes(let keys, let body) = submission.content else { return [] }
        let home = group.home
        var done: [SharedLogWrite] = []
        guard let shared = try? SharedEntryBody(decoding: body) else {
            // Skipping the entry would make this region diverge.
            turn.failure = .newerFormat("an entry of a shared log")
            return nil
        }
        admission.capacity.openAccount(home, .write, catalog, turn.now)
        for (offset, (bytes, write)) in zip(keys, shared.writes).enumerated() {
            let key = ItemKey(trusted: bytes)
            guard let plan = try? ItemPlan(write), group.partition.range.contains(bytes) else {
                break
            }
            let timestamp = HybridTimestamp(time: submission.time + UInt64(offset), region: submission.origin)
            guard
                let outcome = group.execute(
                    shared: WriteRequest(plan, key),
                    timestamp,
                    appendedAt: submission.appendedAt,
                    indexes: shared.indexes,
                    &turn
                )
            else { return nil }
            let one = SharedLogWrite(plan: plan, outcome: outcome)
            done.append(one)
            let isOwn = submission.origin == turn.settings.region
            guard one.isCharged(isOwn: isOwn) else { continue }
            admission.chargeWrite(
                halfUnits: 2 * one.cost.units,
                one.cost.indexes,
                at: key,
                group,
                source: isOwn ? .client : .replication,
                catalog,
                now: turn.now
            )
        }
        return done
    }

    /// Returns whether to charge the write; other regions pay only if it changes an item.
    private func isCharged(isOwn: Bool) -> Bool {
        switch self.outcome {
        case .written(let outcome): isOwn || outcome.timestamp != nil
        case .conditionFailed, .impossible: isOwn
        case .alreadyApplied: false
        }
    }

    var cost: WriteCost {
        switch self.outcome {
        case .written(let outcome): WriteCost(outcome)
        case .conditionFailed(let item, _):
            WriteCost(units: Capacity.writeHalfUnits(bytes: item?.size ?? 0) / 2)
        case .impossible, .alreadyApplied: WriteCost(units: 1)
        }
    }

    func response(to origin: Origin) -> PendingResponse {
        switch self.outcome {
        case .written(let outcome):
            .success(
                origin,
                .itemChanged(self.plan.response(to: outcome)),
                self.plan.versionNote(of: outcome)
            )
        case .conditionFailed(let item, let timestamp):
            .rejection(origin, self.plan.conditionFailure(item: item, timestamp: timestamp))
        case .impossible(let error): .rejection(origin, ServiceError(error, self.plan))
        case .alreadyApplied: .rejection(origin, .internalServer)
        }
    }
}
