import Catalog
import DataModel
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Receives and sends replication batches between regions.
extension Node {
    /// Routes a replication batch to the leaders of its partitions.
    ///
    /// `until` is the deadline of a batch that has already been waiting for a leader.
    mutating func receive(_ message: ReplicationBatch, until: Instant? = nil) {
        guard let table = self.catalog.layout(named: message.table),
            table.acceptsChanges(for: message.id, joined: message.joined)
                || self.settings.bug == .namesakeFed
        else {
            // A new replica's backfill can arrive before the replica is created.
            let isEarly = self.settings.isImmediate && message.chunk != 0
            return isEarly ? self.holdBatch(message, until: until) : self.rejectBatch(message)
        }
        let partitions = self.catalog.map.partitions(of: table.id, overlapping: message.keys)
        guard partitions.count > 1 else {
            if let only = partitions.first { self.receive(message, in: only, until: until) }
            return
        }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader) else { return }
        // Every partition tracks the stream's ordinals, so each gets a part, even an empty one.
        for partition in partitions {
            guard let keys = message.keys.intersection(partition.range) else { continue }
            self.receive(message.restricted(to: keys, of: batch), in: partition, until: until)
        }
    }

    private mutating func receive(
        _ message: ReplicationBatch,
        in partition: PlacedPartition,
        until: Instant?
    ) {
        guard let group = self.writableReplica(of: partition.id) else {
            guard !message.isRelayed, let node = self.forwardingTarget(for: partition)
            else { return self.holdBatch(message, until: until) }
            var relayed = message
            relayed.isRelayed = true
            self.outbox.send(.replicate(relayed), to: node)
            return
        }
        // Backfills and horizon queries have a chunk number and consume no capacity.
        if message.chunk == 0, self.requests.throttledBatches.holds(group.id) {
            return self.throttleBatch(message, for: group)
        }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader) else { return }
        guard let own = batch.range.intersection(partition.range), !message.keys.covers(own) else {
            return self.proposeBatch(batch, from: message, on: group, until: until)
        }
        // One parent's part reached the child of a merge, which needs the whole batch resent.
        guard case .following = batch.extent else { return self.rejectBatch(message) }
        let inbound = group.partition.inbound
        let have = inbound.ordinal(source: batch.source, epoch: batch.epoch)
        var response = self.makeResponse(.gap(have: have, sentAt: batch.sentAt), to: batch, in: message)
        response.keys = own
        self.outbox.send(.replicated(response), to: message.sourceNode)
    }

    /// Holds a batch for a retry, or rejects it if it has expired or the buffer is full.
    mutating func holdBatch(_ message: ReplicationBatch, until: Instant? = nil) {
        let until = until ?? self.turn.now + NodeLimits.heldBatchTimeout
        if until > self.turn.now, self.requests.heldBatches.hold(message, until: until) { return }
        self.rejectBatch(message)
    }

    private mutating func throttleBatch(_ message: ReplicationBatch, for group: PartitionReplica) {
        if !self.requests.throttledBatches.append(message, to: group.id) { self.rejectBatch(message) }
    }

    /// Retries throttled batches whose partition has capacity again or a different leader.
    mutating func releaseThrottledBatches() {
        for partition in self.requests.throttledBatches.partitions {
            if let group = self.writableReplica(of: partition),
                !self.admission.hasCapacityForChanges(group, self.catalog, now: self.turn.now)
            {
                continue
            }
            for var message in self.requests.throttledBatches.release(partition) {
                message.isRelayed = false
                self.receive(message)
            }
        }
    }

    /// Drops a batch and notifies its sender, which would otherwise keep increasing its backoff.
    private mutating func rejectBatch(_ message: ReplicationBatch) {
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader), batch.extent != .query else { return }
        self.outbox.send(.replicated(self.makeResponse(.notAccepted, to: batch, in: message)), to: message.sourceNode)
    }

    private func makeResponse(
        _ outcome: ReplicationOutcome,
        to batch: ChangeBatch,
        in message: ReplicationBatch
    ) -> ReplicationResponse {
        ReplicationResponse(
            epoch: PartitionID(batch.epoch),
            destination: self.settings.region,
            joined: message.joined,
            keys: message.keys,
            leader: self.settings.id,
            outcome: outcome
        )
    }

    /// Retries the batches that found no leader.
    ///
    /// The leader may have changed, so each may be forwarded once more.
    mutating func retryHeldBatches() {
        for entry in self.requests.heldBatches.release() {
            var message = entry.message
            message.isRelayed = false
            self.receive(message, until: entry.until)
        }
    }

    private mutating func proposeBatch(
        _ batch: ChangeBatch,
        from message: ReplicationBatch,
        on group: PartitionReplica,
        until: Instant?
    ) {
        var response = self.makeResponse(.appliedChunk(message.chunk), to: batch, in: message)
        if batch.extent == .query {
            guard let changes = group.localChangeCount(for: batch.source, self.turn) else { return }
            response.outcome = .changeCount(query: message.chunk, by: group.id, changes: changes)
            return self.outbox.send(.replicated(response), to: message.sourceNode)
        }
        if case .following(_, let ordinal) = batch.extent {
            response.outcome = .applied(upTo: ordinal)
        }
        guard
            let unitsMax = self.admission.unitsLeft(for: batch, group, self.catalog, now: self.turn.now)
        else { return self.throttleBatch(message, for: group) }
        do throws(StoreError) {
            switch try group.evaluate(batch, unitsMax: unitsMax, &self.turn) {
            case .duplicate(let have):
                response.outcome = .applied(upTo: have)
                self.outbox.send(.replicated(response), to: message.sourceNode)
            case .gap(let have):
                response.outcome = .gap(have: have, sentAt: batch.sentAt)
                self.outbox.send(.replicated(response), to: message.sourceNode)
            case .malformed:
                let source = self.settings.layout.name(of: batch.source)
                let text = "changes of \(message.table) that \(source) sent cannot be applied"
                self.outbox.add(.logWarning(text))
            case .proposal(let proposal, let counts):
                guard let index = try? group.propose(proposal, &self.turn) else {
                    return self.holdBatch(message, until: until)
                }
                self.admission.charge(counts.costs, group, self.catalog, now: self.turn.now)
                if let ordinal = counts.cutAt {
                    response.outcome = .gap(have: ordinal, sentAt: batch.sentAt)
                    if counts.isOutOfUnits {
                        response.outcome = .applied(upTo: ordinal)
                        self.throttleBatch(message, for: group)
                    }
                }
                if let count = counts.decided {
                    var rest = batch
                    rest.changes.removeFirst(count)
                    return self.proposeBatch(rest, from: message, on: group, until: until)
                }
                if self.settings.bug == .cursorBeforeCommit {
                    return self.outbox.send(.replicated(response), to: message.sourceNode)
                }
                if !batch.changes.isEmpty, !counts.isOutOfUnits {
                    let bytes = message.batch.count
                    self.admission.usage.recordReplication(bytes: bytes, from: batch.source, of: group.home)
                }
                self.respondWhenApplied(index, in: group, with: .replication(message, response))
            }
        } catch {
            self.turn.failure = error
        }
    }

    /// Routes a message to an MRSC partition's voter; the sender retransmits dropped messages.
    mutating func receive(_ envelope: QuorumEnvelope) {
        guard let partition = envelope.partition(in: self.catalog) else { return }
        if let group = self.groups[partition: partition.id], group.isLeader {
            group.receive(envelope.message, &self.turn)
            self.executeOutputs(of: group)
        } else if !envelope.isRelayed, let node = self.forwardingTarget(for: partition) {
            var relayed = envelope
            relayed.isRelayed = true
            self.outbox.send(.quorum(relayed), to: node)
        }
    }

    // MARK: Outbound

    /// Sends a local leader's changes to another region.
    mutating func sendReplicationBatch(_ shipment: ReplicationSend, of group: PartitionReplica) {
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

    /// Passes another region's response to the partition that sent the batch.
    mutating func receive(_ response: ReplicationResponse) {
        self.groups[partition: response.epoch]?.handleReplicationResponse(
            from: response.destination,
            joined: response.joined,
            outcome: response.outcome,
            keys: response.keys,
            leader: response.leader,
            &self.turn
        )
    }

}

extension ReplicationBatch {
    /// Returns a copy that contains only the changes of `batch` within `keys`.
    fileprivate func restricted(to keys: KeyRange, of batch: ChangeBatch) -> ReplicationBatch {
        var own = batch
        own.changes.removeAll { $0.key.count >= ItemKey.bytesMin && !keys.contains($0.key) }
        var share = self
        (share.keys, share.batch) = (keys, own.encoded)
        return share
    }
}

extension GroupTable {
    /// Applies the current pauses to all partitions; their logs retain the unsent changes.
    func applyReplicationPauses(_ turn: inout Turn) {
        for case let group? in self.partitions { group.applyReplicationPauses(&turn) }
    }
}
