import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Primitives
import RaftGroups
import Throttling

/// What prepared transactions will take from global indexes, should they commit.
///
/// Only a partition's leader knows the entries' keys. What it never hears of again goes unpaid.
struct PreparedEntries {
    private var shares: [(id: TransactionID, partition: PartitionID, units: [IndexUnits])] = []

    private static let sharesMax = 1_024

    mutating func add(_ units: [IndexUnits], of id: TransactionID, in partition: PartitionID) {
        guard !units.isEmpty else { return }
        if self.shares.count == Self.sharesMax { self.shares.removeFirst() }
        self.shares.append((id, partition, units))
    }

    mutating func remove(_ id: TransactionID, in partition: PartitionID) -> [IndexUnits] {
        let place = self.shares.lastIndex { $0.id == id && $0.partition == partition }
        return place.map { self.shares.remove(at: $0).units } ?? []
    }
}

/// Partitions admit their shares of a transaction; its coordinator charges it, once, at its end.
///
/// Charged share by share, the first would take what the second needs, and each new attempt to
/// read would pay again.
extension Gate {
    mutating func perform(
        _ work: TransactionWork,
        _ group: PartitionReplica,
        _ catalog: Catalog,
        _ turn: inout Turn
    ) -> WorkReply {
        switch work {
        case .prepare(let share): return self.prepare(share, group, catalog, &turn)
        case .look(let keys, tellsItems: true): return self.look(at: keys, group, catalog, &turn)
        case .commit(let id, _, _, _):
            self.chargeGlobalIndexes(self.prepared.remove(id, in: group.id), catalog, now: turn.now)
        case .cancel(let id): _ = self.prepared.remove(id, in: group.id)
        default: break
        }
        return group.perform(work, &turn)
    }

    private mutating func look(
        at packed: [[UInt8]],
        _ group: PartitionReplica,
        _ catalog: Catalog,
        _ turn: inout Turn
    ) -> WorkReply {
        let keys = packed.map { ItemKey(trusted: $0) }
        if let first = self.firstRefusal(.read, among: keys, group, catalog, now: turn.now) {
            return WorkReply(self.turnAway(keys, first.refusal, group))
        }
        let reply = group.perform(.look(keys: packed, tellsItems: true), &turn)
        guard case .transaction(.sights(let sights)) = reply.result else { return reply }
        for (key, sight) in zip(keys, sights) {
            self.warm(group, .read, halfUnits: sight?.halfUnits ?? 4, at: key)
        }
        return reply
    }

    private mutating func prepare(
        _ share: PrepareWork,
        _ group: PartitionReplica,
        _ catalog: Catalog,
        _ turn: inout Turn
    ) -> WorkReply {
        let schema = group.partition.descriptor.schema
        let keys = share.actions.compactMap { try? $0.key(schema) }
        let refusal = self.firstRefusal(.write, among: keys, group, catalog, now: turn.now)?.refusal
        let reply = group.perform(.prepare(share), throttle: refusal?.throttle, &turn)
        switch reply.result {
        case .throttled: if let refusal { _ = self.turnAway(keys, refusal, group) }
        case .transaction(.refused(let answers)): self.warm(group, by: answers, at: keys)
        case .transaction(.prepared(let answers)):
            self.warm(group, by: answers, at: keys)
            let entries = answers.flatMap(\.cost.indexes)
            if share.isWhole {
                self.chargeGlobalIndexes(entries, catalog, now: turn.now)
            } else {
                self.prepared.add(entries, of: share.transaction.id, in: group.id)
            }
        default: break
        }
        return reply
    }

    private mutating func warm(
        _ group: PartitionReplica,
        by answers: [ActionAnswer],
        at keys: [ItemKey]
    ) {
        for (key, answer) in zip(keys, answers) {
            self.warm(group, .write, halfUnits: answer.halfUnits, at: key)
        }
    }
}

extension ActionAnswer {
    /// Twice what a single write takes from its table; of local indexes once.
    var halfUnits: Int { 4 * max(1, self.cost.units) + self.cost.indexes.localHalfUnits }
}

extension ItemSight {
    /// Twice what a strong read takes.
    var halfUnits: Int {
        let bytes = self.image.map { Item(trusted: $0).size } ?? 0
        return 2 * Capacity.readHalfUnits(bytes: bytes, isConsistent: true)
    }
}
