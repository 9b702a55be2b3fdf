import DataModel
import Groups
import Primitives
import Replication
import Service
import Tables
import Throttling

/// What one item of a transaction that is over takes from its table.
struct BilledItem {
    let use: CapacityUse
    let halfUnits: Int
    let table: TableID
    let partition: PartitionID
    let key: ItemKey
}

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
extension Node {
    mutating func meteredTransaction(_ work: TransactionWork, _ group: GroupReplica) -> WorkReply {
        switch work {
        case .prepare(let share): return self.prepare(share, group)
        case .look(let keys, tellsItems: true):
            let keys = keys.map { ItemKey(trusted: $0) }
            if let first = self.firstRefusal(.read, among: keys, group) {
                return WorkReply(self.turnAway(keys, first.refusal, group))
            }
            for key in keys { self.heat.count(.read, halfUnits: 4, at: key, group) }
        case .commit(let id, _, _):
            self.chargeGlobalIndexes(self.requests.preparedEntries.remove(id, in: group.id))
        case .cancel(let id): _ = self.requests.preparedEntries.remove(id, in: group.id)
        default: break
        }
        return group.perform(work, &self.turn)
    }

    private mutating func prepare(_ share: PrepareWork, _ group: GroupReplica) -> WorkReply {
        guard let schema = group.partition?.descriptor.schema else { return .notLeader }
        let keys = share.actions.compactMap { try? $0.key(schema) }
        let refusal = self.firstRefusal(.write, among: keys, group)?.refusal
        let reply = group.perform(.prepare(share), throttle: refusal?.throttle, &self.turn)
        if case .throttled = reply.result, let refusal { _ = self.turnAway(keys, refusal, group) }
        guard case .transaction(.prepared(let answers)) = reply.result else { return reply }
        for (key, answer) in zip(keys, answers) {
            self.heat.count(.write, halfUnits: answer.halfUnits, at: key, group)
        }
        let entries = answers.flatMap(\.cost.indexes)
        if share.isWhole {
            self.chargeGlobalIndexes(entries)
        } else {
            self.requests.preparedEntries.add(entries, of: share.transaction.id, in: group.id)
        }
        return reply
    }

    mutating func charge(_ bill: [BilledItem]) {
        for item in bill {
            self.charge(
                item.use,
                halfUnits: item.halfUnits,
                to: item.table,
                in: item.partition,
                at: item.key
            )
        }
    }
}

extension ActionAnswer {
    /// Twice what a single write takes from its table; of local indexes once.
    var halfUnits: Int { 4 * max(1, self.cost.units) + self.cost.indexes.localHalfUnits }
}
