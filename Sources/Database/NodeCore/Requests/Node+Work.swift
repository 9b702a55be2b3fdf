import Catalog
import DataModel
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Parts of operations, carried out by the replica of one partition.
extension Node {
    /// Does what a coordinator, here or elsewhere, asks of a partition.
    mutating func perform(_ work: PartitionWork, on partition: PartitionID, for origin: WorkOrigin)
    {
        if let group = self.sharing(work, partition),
            work.isWrite || self.strong.holdsBack(readOf: group, self.settings.bug)
        {
            return self.submit(.work(work, partition, origin), group)
        }
        guard let group = self.replica(for: work, partition) else {
            let leader = self.groups[partition]?.leader?.node
            return self.workFinished(origin, .notLeader(hint: leader))
        }
        self.answer(origin, self.reply(to: work, group), group)
    }

    /// The replica here that may do some work now, or nil.
    func replica(for work: PartitionWork, _ partition: PartitionID) -> PartitionReplica? {
        switch work {
        case .read(_, let isConsistent), .page(_, let isConsistent):
            return self.readable(partition, isConsistent)
        case .write(let table, _, _):
            // Of a table that leaves the region nothing more is taken in: it has told that all it
            // had is passed on.
            guard let group = self.writable(partition), group.home == table else { return nil }
            return self.catalog.serves(table) ? group : nil
        case .shards: return self.answering(partition)
        case .index: return self.writable(partition)
        case .bequest:
            // That it answers is taken for a sign that it can open.
            guard let group = self.led(partition) else { return nil }
            return group.leads(self.turn.peers, now: self.turn.now) ? group : nil
        case .transaction: return self.led(partition)
        }
    }

    private mutating func reply(to work: PartitionWork, _ group: PartitionReplica) -> WorkReply {
        switch work {
        case .read(let keys, let isConsistent):
            return WorkReply(
                self.gate.read(keys, isConsistent: isConsistent, group, self.catalog, &self.turn)
            )
        case .page(let range, let isConsistent):
            return WorkReply(
                self.gate.page(range, isConsistent: isConsistent, group, self.catalog, &self.turn)
            )
        case .write(_, let writes, let isCounted):
            return self.gate.write(writes, isCounted: isCounted, group, self.catalog, &self.turn)
        case .shards: return WorkReply(.shards(group.shards))
        case .index(let batch):
            let reply = group.take(batch, &self.turn)
            if case .written = reply.result { self.gate.tookIn(batch, group) }
            return reply
        case .bequest(let bequest): return group.take(bequest, &self.turn)
        case .transaction(let work): return self.perform(work, group)
        }
    }

    /// The leader here of a strong table's partition, for work that passes its shared log.
    func sharing(_ work: PartitionWork, _ partition: PartitionID) -> PartitionReplica? {
        guard self.features.hasStrongTables, let group = self.groups[partition: partition],
            group.serves,
            group.isStrong
        else { return nil }
        switch work {
        case .read(_, let isConsistent), .page(_, let isConsistent):
            return isConsistent ? group : nil
        case .write(let table, _, _): return group.home == table ? group : nil
        case .index, .bequest, .transaction, .shards: return nil
        }
    }

    /// Does a transaction's work at the partition's leader.
    mutating func perform(_ work: TransactionWork, _ group: PartitionReplica) -> WorkReply {
        if case .prepare(let work) = work,
            group.isStrong || !self.catalog.serves(work.table)
        {
            // This copy of the catalog may be behind.
            return .notLeader
        }
        let reply = self.gate.perform(work, group, self.catalog, &self.turn)
        if case .noteToken = work { self.requests.tokensNoted.insert(group.id) }
        if case .transaction(.settled(let decided)) = reply.result {
            self.requests.transactions.recovered(decided.map(\.id), group.home)
        }
        return reply
    }

    /// Tells a leader's reply once that may be told.
    mutating func answer(_ origin: WorkOrigin, _ reply: WorkReply, _ group: PartitionReplica) {
        // Nobody waits for it.
        if case .peer(_, call: 0) = origin { return }
        switch reply.condition {
        case .none: self.acknowledge(.work(origin, reply.result), of: group)
        case .applied(let index):
            self.wait(for: index, in: group, .work(origin, reply.result))
        case .restsOn(let index):
            group.wait(under: index, self.ticket(for: .work(origin, reply.result)))
        }
    }

    mutating func workFinished(_ origin: WorkOrigin, _ result: WorkResult) {
        switch origin {
        case .part(let coordinator, let part):
            self.partDone(coordinator, part, result)
        case .peer(let node, let call):
            self.outbox.send(.workDone(call: call, result), to: node)
        case .feed(let part):
            self.feedPartDone(part, result)
        }
    }

    mutating func workDone(_ call: Call, _ result: WorkResult) {
        // Who names itself has only too much to send.
        if case .notLeader(let leader) = result, leader != call.node,
            let partition = call.partition.flatMap({ self.catalog.place(of: $0) })
        {
            let replicas = self.catalog.holders(of: partition).map(\.node)
            self.requests.leaderHints.refused(
                partition.id,
                by: call.node,
                leader,
                among: replicas.filter { self.turn.peers.isReachable($0, now: self.turn.now) }
            )
        }
        if case .feed(let part) = call.kind {
            return self.feedPartDone(part, result)
        }
        guard case .part(let coordinator, let part) = call.kind else { return }
        self.partDone(coordinator, part, result)
    }
}

extension PartitionWork {
    fileprivate var isWrite: Bool { if case .write = self { true } else { false } }
}
