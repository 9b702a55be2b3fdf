import Catalog
import DataModel
import DynamoAPI
import GlobalConsensus
import GlobalReplication
import PartitionStore
import Primitives
import RaftGroups
import Throttling

/// One write of a shared log, carried out in this region.
struct SharedWrite {
    private let plan: ItemPlan
    private let outcome: PartitionReplica.SharedOutcome

    /// Carries out the writes of an entry, and charges them.
    ///
    /// - Returns: nil when the rest has to be tried again.
    static func carryOut(
        _ submission: Submission,
        _ group: PartitionReplica,
        _ gate: inout Gate,
        _ catalog: Catalog,
        _ turn: inout Turn
    ) -> [SharedWrite]? {
        guard case .writes(let keys, let body) = submission.content else { return [] }
        let home = group.home
        var done: [SharedWrite] = []
        guard let shared = try? EntryBody(decoding: body) else {
            // Passed over, it would leave this region unlike those that read it.
            turn.failure = .later("an entry of a shared log")
            return nil
        }
        gate.capacity.open(home, .write, catalog, turn.now)
        for (offset, (bytes, write)) in zip(keys, shared.writes).enumerated() {
            let key = ItemKey(trusted: bytes)
            guard let plan = try? ItemPlan(write), group.partition.range.contains(bytes) else {
                break
            }
            let stamp = Stamp(time: submission.time + UInt64(offset), region: submission.origin)
            guard
                let outcome = group.carryOut(
                    shared: WriteRequest(plan, key),
                    stamp,
                    appendedAt: submission.appendedAt,
                    indexes: shared.indexes,
                    &turn
                )
            else { return nil }
            let one = SharedWrite(plan: plan, outcome: outcome)
            done.append(one)
            let isOwn = submission.origin == turn.settings.region
            guard one.isCharged(isOwn: isOwn) else { continue }
            gate.chargeWrite(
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

    /// Other regions pay only for what changes an item.
    private func isCharged(isOwn: Bool) -> Bool {
        switch self.outcome {
        case .written(let outcome): isOwn || outcome.stamp != nil
        case .conditionFailed, .impossible: isOwn
        case .passed: false
        }
    }

    var cost: WriteCost {
        switch self.outcome {
        case .written(let outcome): WriteCost(outcome)
        case .conditionFailed(let item, _):
            WriteCost(units: Capacity.writeHalfUnits(bytes: item?.size ?? 0) / 2)
        case .impossible, .passed: WriteCost(units: 1)
        }
    }

    func answer(to origin: Origin) -> Pending {
        switch self.outcome {
        case .written(let outcome):
            .answer(
                origin,
                .itemChanged(self.plan.response(to: outcome)),
                self.plan.note(of: outcome)
            )
        case .conditionFailed(let item, let stamp):
            .refusal(origin, self.plan.refusal(meeting: item, stamp))
        case .impossible(let error): .refusal(origin, ServiceError(error, self.plan))
        case .passed: .refusal(origin, .internalServer)
        }
    }
}
