import Catalog
import DataModel
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Changes of other regions on their way in.
extension Node {
    /// Takes changes in, or sends them on to who leads; `until` says how long they may wait for a
    /// leader, if they have waited before.
    mutating func receive(_ message: ReplicationBatch, until: Instant? = nil) {
        guard let table = self.catalog.layout(named: message.table),
            table.acceptsChanges(for: message.id, joined: message.joined)
                || self.settings.bug == .namesakeFed
        else {
            // A new replica's backfill can arrive before the replica is created.
            let isEarly = self.settings.isImmediate && message.chunk != 0
            return isEarly ? self.hold(message, until: until) : self.giveUp(message)
        }
        let partitions = self.catalog.map.partitions(of: table.id, overlapping: message.keys)
        guard partitions.count > 1 else {
            if let only = partitions.first { self.receive(message, in: only, until: until) }
            return
        }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader) else { return }
        // Each follows the stream's ordinals, so each gets a share, if only an empty one.
        for partition in partitions {
            guard let keys = message.keys.intersection(partition.range) else { continue }
            self.receive(message.share(keys, of: batch), in: partition, until: until)
        }
    }

    private mutating func receive(
        _ message: ReplicationBatch,
        in partition: PlacedPartition,
        until: Instant?
    ) {
        guard let group = self.writable(partition.id) else {
            guard !message.isRelayed, let node = self.workNode(for: partition)
            else { return self.hold(message, until: until) }
            var relayed = message
            relayed.isRelayed = true
            self.outbox.send(.replicate(relayed), to: node)
            return
        }
        // Backfills and questions have numbers, and take no capacity.
        if message.chunk == 0, self.requests.pacedBatches.holds(group.id) {
            return self.pace(message, group)
        }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader) else { return }
        guard let own = batch.range.intersection(partition.range), !message.keys.covers(own) else {
            return self.take(batch, message, group, until)
        }
        // A share of one parent has come to the heir of a merge, which needs the whole again.
        guard case .following = batch.extent else { return self.giveUp(message) }
        let inbound = group.partition.inbound
        let have = inbound.ordinal(source: batch.source, epoch: batch.epoch)
        var answer = self.answer(.gap(have: have, sentAt: batch.sentAt), batch, message)
        answer.keys = own
        self.outbox.send(.replicated(answer), to: message.sourceNode)
    }

    /// Keeps changes that could not be taken in now, to be tried again.
    mutating func hold(_ message: ReplicationBatch, until: Instant? = nil) {
        let until = until ?? self.turn.now + NodeLimits.heldBatchPatience
        if until > self.turn.now, self.requests.heldBatches.hold(message, until: until) { return }
        self.giveUp(message)
    }

    private mutating func pace(_ message: ReplicationBatch, _ group: PartitionReplica) {
        if !self.requests.pacedBatches.append(message, to: group.id) { self.giveUp(message) }
    }

    /// Goes on with changes that waited for capacity, where there is some or another node leads.
    mutating func releasePacedBatches() {
        for partition in self.requests.pacedBatches.partitions {
            if let group = self.writable(partition),
                !self.gate.hasRoomForChanges(group, self.catalog, now: self.turn.now)
            {
                continue
            }
            for var message in self.requests.pacedBatches.release(partition) {
                message.isRelayed = false
                self.receive(message)
            }
        }
    }

    /// The sender is told, or it would take the link for slow and wait longer and longer.
    private mutating func giveUp(_ message: ReplicationBatch) {
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader), batch.extent != .question else { return }
        self.outbox.send(.replicated(self.answer(.untaken, batch, message)), to: message.sourceNode)
    }

    private func answer(
        _ outcome: ShipmentOutcome,
        _ batch: ChangeBatch,
        _ message: ReplicationBatch
    ) -> ReplicationAnswer {
        ReplicationAnswer(
            epoch: PartitionID(batch.epoch),
            destination: self.settings.region,
            joined: message.joined,
            keys: message.keys,
            leader: self.settings.id,
            outcome: outcome
        )
    }

    /// Tries again what found no leader.
    ///
    /// By now another node may be known to lead, so all may be handed on once more.
    mutating func retryHeldBatches() {
        for entry in self.requests.heldBatches.release() {
            var message = entry.message
            message.isRelayed = false
            self.receive(message, until: entry.until)
        }
    }

    private mutating func take(
        _ batch: ChangeBatch,
        _ message: ReplicationBatch,
        _ group: PartitionReplica,
        _ until: Instant?
    ) {
        var answer = self.answer(.appliedChunk(message.chunk), batch, message)
        if batch.extent == .question {
            guard let changes = group.changesMade(for: batch.source, self.turn) else { return }
            answer.outcome = .made(question: message.chunk, by: group.id, changes: changes)
            return self.outbox.send(.replicated(answer), to: message.sourceNode)
        }
        if case .following(_, let ordinal) = batch.extent {
            answer.outcome = .applied(upTo: ordinal)
        }
        guard
            let unitsMax = self.gate.unitsLeft(for: batch, group, self.catalog, now: self.turn.now)
        else { return self.pace(message, group) }
        do throws(StoreError) {
            switch try group.evaluate(batch, unitsMax: unitsMax, &self.turn) {
            case .duplicate(let have):
                answer.outcome = .applied(upTo: have)
                self.outbox.send(.replicated(answer), to: message.sourceNode)
            case .gap(let have):
                answer.outcome = .gap(have: have, sentAt: batch.sentAt)
                self.outbox.send(.replicated(answer), to: message.sourceNode)
            case .malformed:
                let source = self.settings.layout.name(of: batch.source)
                let text = "changes of \(message.table) that \(source) sent cannot be applied"
                self.outbox.add(.complaint(text))
            case .proposal(let proposal, let counts):
                guard let index = try? group.propose(proposal, &self.turn) else {
                    return self.hold(message, until: until)
                }
                self.gate.charge(counts.costs, group, self.catalog, now: self.turn.now)
                if let ordinal = counts.cutAt {
                    answer.outcome = .gap(have: ordinal, sentAt: batch.sentAt)
                    if counts.isOutOfUnits {
                        answer.outcome = .applied(upTo: ordinal)
                        self.pace(message, group)
                    }
                }
                if let count = counts.decided {
                    var rest = batch
                    rest.changes.removeFirst(count)
                    return self.take(rest, message, group, until)
                }
                if self.settings.bug == .cursorBeforeCommit {
                    return self.outbox.send(.replicated(answer), to: message.sourceNode)
                }
                if !batch.changes.isEmpty, !counts.isOutOfUnits {
                    let bytes = message.batch.count
                    self.gate.usage.received(bytes: bytes, from: batch.source, of: group.home)
                }
                self.wait(for: index, in: group, .replication(message, answer))
            }
        } catch {
            self.turn.failure = error
        }
    }

    /// A message for the voter of a strong table's partition; what is lost is said again.
    mutating func receive(_ post: QuorumPost) {
        guard let partition = post.partition(in: self.catalog) else { return }
        if let group = self.groups[partition: partition.id], group.isLeader {
            group.receive(post.message, &self.turn)
            self.carryOut(group)
        } else if !post.isRelayed, let node = self.workNode(for: partition) {
            var relayed = post
            relayed.isRelayed = true
            self.outbox.send(.quorum(relayed), to: node)
        }
    }

    // MARK: The way out

    /// Sends another region what a partition that is led here has changed.
    mutating func ship(_ shipment: Shipment, of group: PartitionReplica) {
        guard let table = self.catalog.position(of: group.home),
            let global = self.catalog.tables[table].global
        else { return }
        let message = ReplicationBatch(
            table: self.catalog.tables[table].name,
            id: global.id,
            joined: shipment.joined,
            sourceNode: self.settings.id,
            keys: shipment.range,
            chunk: shipment.chunk,
            batch: shipment.batch
        )
        self.outbox.send(.replicate(message), to: shipment.node)
    }

    /// The other region's answer.
    mutating func receive(_ answer: ReplicationAnswer) {
        self.groups[partition: answer.epoch]?.shipped(
            to: answer.destination,
            answer.joined,
            answer.outcome,
            keys: answer.keys,
            leader: answer.leader,
            &self.turn
        )
    }

}

extension ReplicationBatch {
    /// With only those changes of its `batch` that concern some keys.
    fileprivate func share(_ keys: KeyRange, of batch: ChangeBatch) -> ReplicationBatch {
        var own = batch
        own.changes.removeAll { $0.key.count >= ItemKey.bytesMin && !keys.contains($0.key) }
        var share = self
        (share.keys, share.batch) = (keys, own.encoded)
        return share
    }
}

extension GroupTable {
    /// Nothing is sent on a way that is paused; what is committed meanwhile stays in the log.
    func followPauses(_ turn: inout Turn) {
        for case let group? in self.partitions { group.followPauses(&turn) }
    }
}
