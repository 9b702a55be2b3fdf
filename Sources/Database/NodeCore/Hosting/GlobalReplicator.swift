import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Receives and sends replication batches between regions.
struct GlobalReplicator {
    /// Replication batches that wait for a leader.
    private var heldBatches = BatchesAwaitingLeader()
    /// Replication batches that wait for write capacity, or for room in the window.
    private var throttledBatches = ThrottledReplicationBatches()
    private var window = ReplicationReceiveWindow()

    var hasWaitingBatches: Bool { !self.heldBatches.isEmpty || !self.throttledBatches.isEmpty }

    /// Routes a replication batch to the leaders of its partitions.
    ///
    /// `until` is the deadline of a batch that has already been waiting for a leader.
    mutating func receiveBatch(
        _ message: ReplicationBatch,
        until: Instant? = nil,
        _ context: inout NodeContext
    ) {
        guard let table = context.catalog.tableLayout(named: message.table),
            table.acceptsRemoteChanges(for: message.id, joined: message.joined)
                || context.settings.bug == .namesakeFed
        else {
            // A new replica's backfill can arrive before the replica is created.
            let isEarly = context.settings.isImmediate && message.chunk != 0
            return isEarly
                ? self.holdBatch(message, until: until, &context)
                : self.rejectBatch(message, &context)
        }
        let partitions = context.catalog.map.partitions(of: table.id, overlapping: message.keys)
        guard partitions.count > 1 else {
            if let only = partitions.first {
                self.receiveBatch(message, in: only, until: until, &context)
            }
            return
        }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader) else { return }
        // Every partition tracks the stream's ordinals, so each gets a part, even an empty one.
        for partition in partitions {
            guard let keys = message.keys.intersection(partition.range) else { continue }
            self.receiveBatch(
                message.filtered(toRange: keys, of: batch),
                in: partition,
                until: until,
                &context
            )
        }
    }

    mutating func receiveBatch(
        _ message: ReplicationBatch,
        in partition: PlacedPartition,
        until: Instant?,
        _ context: inout NodeContext
    ) {
        guard let group = context.writableReplica(of: partition.id) else {
            guard !message.isRelayed, let node = context.forwardingTarget(for: partition)
            else { return self.holdBatch(message, until: until, &context) }
            var relayed = message
            relayed.isRelayed = true
            context.outbox.send(.replicate(relayed), to: node)
            return
        }
        // Backfills and horizon queries have a chunk number and consume no capacity.
        if message.chunk == 0,
            self.throttledBatches.hasBatches(for: group.id)
                || !self.window.hasRoom(for: group.id, &context)
        {
            return self.throttleBatch(message, for: group, &context)
        }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader) else { return }
        guard let own = batch.range.intersection(partition.range), !message.keys.covers(own) else {
            return self.proposeBatch(batch, from: message, on: group, until: until, &context)
        }
        // One parent's part reached the child of a merge, which needs the whole batch resent.
        guard case .following = batch.extent else { return self.rejectBatch(message, &context) }
        let inbound = group.partition.inbound
        let have = inbound.lastReceivedOrdinal(source: batch.source, epoch: batch.epoch)
        var response = self.makeResponse(
            .gap(have: have, sentAt: batch.sentAt),
            to: batch,
            in: message,
            context
        )
        response.keys = own
        context.outbox.send(.replicated(response), to: message.sourceNode)
    }

    /// Holds a batch for a retry, or rejects it if it has expired or the buffer is full.
    mutating func holdBatch(
        _ message: ReplicationBatch,
        until: Instant? = nil,
        _ context: inout NodeContext
    ) {
        let until = until ?? context.turn.now + NodeLimits.heldBatchTimeout
        if until > context.turn.now, self.heldBatches.holdBatch(message, until: until) { return }
        self.rejectBatch(message, &context)
    }

    private mutating func throttleBatch(
        _ message: ReplicationBatch,
        for group: PartitionReplica,
        _ context: inout NodeContext
    ) {
        if !self.throttledBatches.append(message, to: group.id) {
            self.rejectBatch(message, &context)
        }
    }

    /// Retries throttled batches whose partition has capacity again or a different leader.
    mutating func releaseThrottledBatches(_ context: inout NodeContext) {
        for partition in self.throttledBatches.partitions
        where self.window.hasRoom(for: partition, &context) {
            if context.admission.isThrottling, let group = context.writableReplica(of: partition),
                !context.admission.hasReplicatedWriteCapacity(
                    group,
                    context.catalog,
                    now: context.turn.now
                )
            {
                continue
            }
            for var message in self.throttledBatches.takeBatches(for: partition) {
                message.isRelayed = false
                self.receiveBatch(message, &context)
            }
        }
    }

    /// Drops a batch and notifies its sender, which would otherwise keep increasing its backoff.
    private func rejectBatch(_ message: ReplicationBatch, _ context: inout NodeContext) {
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader), batch.extent != .query else { return }
        context.outbox.send(
            .replicated(self.makeResponse(.notAccepted, to: batch, in: message, context)),
            to: message.sourceNode
        )
    }

    private func makeResponse(
        _ outcome: ReplicationOutcome,
        to batch: ChangeBatch,
        in message: ReplicationBatch,
        _ context: NodeContext
    ) -> ReplicationResponse {
        ReplicationResponse(
            epoch: PartitionID(batch.epoch),
            destination: context.settings.region,
            joined: message.joined,
            keys: message.keys,
            leader: context.settings.id,
            outcome: outcome
        )
    }

    /// Retries the batches that found no leader.
    ///
    /// The leader may have changed, so each may be forwarded once more.
    mutating func retryHeldBatches(_ context: inout NodeContext) {
        for entry in self.heldBatches.takeAll() {
            var message = entry.message
            message.isRelayed = false
            self.receiveBatch(message, until: entry.until, &context)
        }
    }

    private mutating func proposeBatch(
        _ batch: ChangeBatch,
        from message: ReplicationBatch,
        on group: PartitionReplica,
        until: Instant?,
        _ context: inout NodeContext
    ) {
        if batch.extent == .query {
            return self.respondWithChangeCount(to: batch, in: message, on: group, &context)
        }
        guard !group.isOutdatedBackfill(batch) else { return self.rejectBatch(message, &context) }
        var outcome = ReplicationOutcome.appliedChunk(message.chunk)
        if case .following(_, let ordinal) = batch.extent { outcome = .applied(upTo: ordinal) }
        var response = self.makeResponse(outcome, to: batch, in: message, context)
        guard
            let unitsMax = context.admission.replicationUnitsLeft(
                for: batch,
                group,
                context.catalog,
                now: context.turn.now
            )
        else { return self.throttleBatch(message, for: group, &context) }
        do throws(StoreError) {
            switch try group.evaluateRemoteBatch(batch, unitsMax: unitsMax, &context.turn) {
            case .duplicate(let have):
                response.outcome = .applied(upTo: have)
                context.outbox.send(.replicated(response), to: message.sourceNode)
            case .gap(let have):
                guard Self.mayReportGap(in: group, heldUntil: until, context) else {
                    return self.holdBatch(message, until: until, &context)
                }
                response.outcome = .gap(have: have, sentAt: batch.sentAt)
                context.outbox.send(.replicated(response), to: message.sourceNode)
            case .malformed: Self.warnOfMalformedBatch(batch, in: message, &context)
            case .proposal(let proposal, let counts):
                guard let index = try? group.propose(proposal, &context.turn) else {
                    return self.holdBatch(message, until: until, &context)
                }
                let limit = context.settings.shippedBytesMax
                self.window.recordProposal(of: message, at: index, in: group, sendWindow: limit)
                context.admission.chargeReplicatedWrites(
                    counts.costs,
                    group,
                    context.catalog,
                    now: context.turn.now
                )
                if let ordinal = counts.cutAt {
                    response.outcome = .gap(have: ordinal, sentAt: batch.sentAt)
                    if counts.isOutOfUnits {
                        response.outcome = .applied(upTo: ordinal)
                        self.throttleBatch(message, for: group, &context)
                    }
                }
                if let count = counts.decided {
                    var rest = batch
                    rest.changes.removeFirst(count)
                    return self.proposeBatch(rest, from: message, on: group, until: until, &context)
                }
                if context.settings.bug == .cursorBeforeCommit {
                    return context.outbox.send(.replicated(response), to: message.sourceNode)
                }
                if !batch.changes.isEmpty, !counts.isOutOfUnits {
                    Self.recordUsage(of: batch, in: message, on: group, &context)
                }
                context.respondWhenApplied(index, in: group, with: .replication(message, response))
            }
        } catch {
            context.turn.failure = error
        }
    }

    /// Returns whether the leader had a lease when a batch arrived.
    ///
    /// A replaced leader may lack what its successor acknowledged. On slow links, the lease for the
    /// time of the arrival comes only while the batch is held.
    private static func mayReportGap(
        in group: PartitionReplica,
        heldUntil: Instant?,
        _ context: NodeContext
    ) -> Bool {
        let arrival = heldUntil?.since(Instant.zero + NodeLimits.heldBatchTimeout)
        let time = arrival.map { Instant(nanoseconds: $0) } ?? context.turn.now
        return group.hasLeaderLease(context.turn.peers, now: time)
    }

    /// Answers a query for the number of local changes, if that number is known.
    private func respondWithChangeCount(
        to batch: ChangeBatch,
        in message: ReplicationBatch,
        on group: PartitionReplica,
        _ context: inout NodeContext
    ) {
        guard let changes = group.localChangeCount(for: batch.source, context.turn) else { return }
        let response = self.makeResponse(
            .changeCount(query: message.chunk, by: group.id, changes: changes),
            to: batch,
            in: message,
            context
        )
        context.outbox.send(.replicated(response), to: message.sourceNode)
    }

    private static func warnOfMalformedBatch(
        _ batch: ChangeBatch,
        in message: ReplicationBatch,
        _ context: inout NodeContext
    ) {
        let source = context.settings.layout.name(of: batch.source)
        let text = "changes of \(message.table) that \(source) sent cannot be applied"
        context.outbox.addEffect(.logWarning(text))
    }

    private static func recordUsage(
        of batch: ChangeBatch,
        in message: ReplicationBatch,
        on group: PartitionReplica,
        _ context: inout NodeContext
    ) {
        context.admission.usage.recordReplication(
            bytes: message.batch.count,
            from: batch.source,
            of: group.tableOrIndex
        )
    }

    /// Sends a local leader's changes to another region.
    func sendReplicationBatch(
        _ shipment: OutgoingReplicationBatch,
        of group: PartitionReplica,
        _ context: inout NodeContext
    ) {
        guard let table = context.catalog.tablePosition(of: group.tableOrIndex),
            let global = context.catalog.tables[table].global
        else { return }
        let message = ReplicationBatch(
            table: context.catalog.tables[table].name,
            id: global.id,
            joined: shipment.joined,
            sourceNode: context.settings.id,
            keys: shipment.range,
            chunk: shipment.chunk,
            batch: shipment.batch
        )
        context.outbox.send(.replicate(message), to: shipment.node)
    }

    /// Passes another region's response to the partition that sent the batch.
    func handleBatchResponse(_ response: ReplicationResponse, _ context: inout NodeContext) {
        context.groups[partition: response.epoch]?.handleReplicationResponse(
            from: response.destination,
            joined: response.joined,
            outcome: response.outcome,
            keys: response.keys,
            leader: response.leader,
            &context.turn
        )
    }

    /// Continues the backfills of new replicas without waiting for a tick.
    mutating func advanceBackfillsNow(_ context: inout NodeContext) {
        self.retryHeldBatches(&context)
        for position in context.catalog.unsettled
        where context.catalog.tables[position].global != nil {
            for partition in context.catalog.partitions(of: context.catalog.tables[position].id) {
                guard let group = context.groups[partition: partition.id], group.canContinueBackfill
                else { continue }
                context.turn.scheduler.markDirty(group)
            }
        }
    }
}

extension ReplicationBatch {
    /// Returns a copy that contains only the changes of `batch` within `keys`.
    fileprivate func filtered(toRange keys: KeyRange, of batch: ChangeBatch) -> ReplicationBatch {
        var own = batch
        own.changes.removeAll { $0.key.count >= ItemKey.bytesMin && !keys.contains($0.key) }
        var share = self
        (share.keys, share.batch) = (keys, own.encoded)
        return share
    }
}

extension RaftReplicaRegistry {
    /// Applies the current pauses to all partitions; their logs retain the unsent changes.
    func applyReplicationPauses(_ turn: inout EventLoopContext) {
        for case let group? in self.partitions { group.applyReplicationPauses(&turn) }
    }
}
