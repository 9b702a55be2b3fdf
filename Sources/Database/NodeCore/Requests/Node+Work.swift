import Catalog
import DataModel
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Executes one partition's part of a multi-partition operation.
extension Node {
    /// Executes work for a local or remote coordinator.
    mutating func perform(_ work: PartitionWork, on partition: PartitionID, for origin: WorkOrigin)
    {
        if let group = self.sharedLogLeader(for: work, in: partition),
            work.isWrite || self.strong.needsFence(forReadOf: group, self.settings.bug)
        {
            return self.submitToSharedLog(.work(work, partition, origin), group)
        }
        guard let group = self.replica(for: work, partition) else {
            let leader = self.groups[partition]?.leader?.node
            return self.sendWorkResult(origin, .notLeader(hint: leader))
        }
        self.respondWhenReady(origin, self.executeWork(work, on: group), group)
    }

    /// Returns the local replica if it can execute the work now.
    func replica(for work: PartitionWork, _ partition: PartitionID) -> PartitionReplica? {
        switch work {
        case .read(_, let isConsistent), .page(_, let isConsistent):
            return self.readableReplica(of: partition, isConsistent: isConsistent)
        case .write(let table, _, _):
            // A table that is leaving the region accepts no writes, because it may have reported
            // that all its changes are replicated.
            guard let group = self.writableReplica(of: partition), group.home == table else { return nil }
            return self.catalog.serves(table) ? group : nil
        case .shards: return self.leaseholder(of: partition)
        case .index: return self.writableReplica(of: partition)
        case .transferBatch:
            // The parent treats a response as evidence that the child can open.
            guard let group = self.localLeader(of: partition) else { return nil }
            return group.isActiveLeader(self.turn.peers, now: self.turn.now) ? group : nil
        case .transaction: return self.localLeader(of: partition)
        }
    }

    private mutating func executeWork(_ work: PartitionWork, on group: PartitionReplica) -> WorkReply {
        switch work {
        case .read(let keys, let isConsistent):
            return WorkReply(
                self.admission.read(keys, isConsistent: isConsistent, group, self.catalog, &self.turn)
            )
        case .page(let range, let isConsistent):
            return WorkReply(
                self.admission.scanPage(range, isConsistent: isConsistent, group, self.catalog, &self.turn)
            )
        case .write(_, let writes, let isCounted):
            return self.admission.write(writes, isCounted: isCounted, group, self.catalog, &self.turn)
        case .shards: return WorkReply(.shards(group.shards))
        case .index(let batch):
            let reply = group.receiveIndexBatch(batch, &self.turn)
            if case .written = reply.result { self.admission.recordIndexLoad(batch, group) }
            return reply
        case .transferBatch(let transferBatch): return group.receiveTransferBatch(transferBatch, &self.turn)
        case .transaction(let work): return self.perform(work, group)
        }
    }

    /// Returns the local leader if the work must go through an MRSC table's shared log.
    func sharedLogLeader(for work: PartitionWork, in partition: PartitionID) -> PartitionReplica? {
        guard self.features.hasStrongTables, let group = self.groups[partition: partition],
            group.isReadyLeader,
            group.isStrong
        else { return nil }
        switch work {
        case .read(_, let isConsistent), .page(_, let isConsistent):
            return isConsistent ? group : nil
        case .write(let table, _, _): return group.home == table ? group : nil
        case .index, .transferBatch, .transaction, .shards: return nil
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
        let reply = self.admission.perform(work, group, self.catalog, &self.turn)
        if case .recordToken = work { self.requests.unrecordedTokens.insert(group.id) }
        if case .transaction(.resolved(let decided)) = reply.result {
            self.requests.transactions.countRecovered(decided.map(\.id), in: group.home)
        }
        return reply
    }

    /// Sends a leader's reply once the log entry that it depends on is applied.
    mutating func respondWhenReady(_ origin: WorkOrigin, _ reply: WorkReply, _ group: PartitionReplica) {
        // Call ID zero means that the sender expects no response.
        if case .peer(_, call: 0) = origin { return }
        switch reply.condition {
        case .none: self.acknowledge(.work(origin, reply.result), of: group)
        case .applied(let index):
            self.respondWhenApplied(index, in: group, with: .work(origin, reply.result))
        case .dependsOn(let index):
            group.addLeaseWaiter(at: index, self.ticket(for: .work(origin, reply.result)))
        }
    }

    mutating func sendWorkResult(_ origin: WorkOrigin, _ result: WorkResult) {
        switch origin {
        case .part(let coordinator, let part):
            self.handlePartResult(of: coordinator, part: part, result)
        case .peer(let node, let call):
            self.outbox.send(.workDone(call: call, result), to: node)
        case .feed(let part):
            self.handleFeedResult(part, result)
        }
    }

    mutating func handleWorkResult(_ call: PeerCall, _ result: WorkResult) {
        // A node that redirects to itself is still the leader; its send queue is just full.
        if case .notLeader(let leader) = result, leader != call.node,
            let partition = call.partition.flatMap({ self.catalog.placement(of: $0) })
        {
            let replicas = self.catalog.allReplicas(of: partition).map(\.node)
            self.requests.leaderHints.recordRejection(
                of: partition.id,
                by: call.node,
                leader: leader,
                among: replicas.filter { self.turn.peers.isReachable($0, now: self.turn.now) }
            )
        }
        if case .feed(let part) = call.kind {
            return self.handleFeedResult(part, result)
        }
        guard case .part(let coordinator, let part) = call.kind else { return }
        self.handlePartResult(of: coordinator, part: part, result)
    }
}

extension PartitionWork {
    fileprivate var isWrite: Bool { if case .write = self { true } else { false } }
}
