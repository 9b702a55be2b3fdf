import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
public import PartitionStore
import Placement
import Primitives
import Raft
public import RaftGroups

/// Drives the node's replicas and executes their outputs.
extension Node {
    // MARK: Inputs

    mutating func receiveRaft(
        _ id: PartitionID,
        from: ReplicaID,
        to: ReplicaID,
        _ message: RaftMessage
    ) {
        guard self.identity?.sharesDisk(with: to) == true else { return }
        guard let group = self.findOrCreateReplica(id, as: to) else {
            // The sender's catalog may already have a new group that the local one lacks.
            if message.canStartReplica, self.earlyMessages.count < NodeLimits.earlyMessagesMax {
                self.earlyMessages.append(EarlyMessage(group: id, from: from, to: to, message: message))
            }
            return
        }
        // Send this before the append response, which would extend the leader's quorum.
        if case .append = message, (group as? PartitionReplica)?.awaitsSeal == true {
            self.outbox.send(.partitionEnded(id), to: from.node)
        }
        if self.catalog.isArriving(to, in: group) {
            self.rebalancer.traffic.recordReceived(message.entryBytes)
        }
        // A replica with an abandoned snapshot is empty until it resets, and must not acknowledge.
        if group.receive(message, from: from, &self.turn) { self.finishStep(of: group) }
    }

    /// Delivers the buffered messages of groups that the local catalog now lists.
    mutating func deliverEarlyMessages() {
        guard !self.earlyMessages.isEmpty else { return }
        let waiting = self.earlyMessages
        self.earlyMessages.removeAll(keepingCapacity: true)
        for entry in waiting {
            guard self.groups[entry.group] != nil || self.ownReplica(of: entry.group) == entry.to
            else {
                let isFutureGroup = entry.group >= self.catalog.map.nextPartition
                if isFutureGroup { self.earlyMessages.append(entry) }
                continue
            }
            self.receiveRaft(entry.group, from: entry.from, to: entry.to, entry.message)
        }
    }

    /// Handles the loss of a node in this region.
    ///
    /// Calls to it fail, its followers start elections, and local leaders stop sending to it.
    mutating func handleNodeLost(_ node: NodeID) {
        self.failCalls(to: node)
        for case let group? in self.groups.slots where group.handleNodeLost(node, &self.turn) {
            self.finishStep(of: group)
        }
    }

    /// Resumes traffic with a lost node that sends heartbeats again.
    mutating func handleNodeReturned(_ node: NodeID) {
        for case let group? in self.groups.slots {
            if group.handleNodeReturned(node, &self.turn) { self.finishStep(of: group) }
            if group.handleConnectionReset(node, &self.turn) { self.finishStep(of: group) }
        }
    }

    /// Handles a node's restart, which leaves the groups that it led without a leader.
    mutating func handleNodeRestarted(_ node: NodeID) {
        for case let group? in self.groups.slots where group.handleNodeRestarted(node, &self.turn) {
            self.finishStep(of: group)
        }
    }

    mutating func tickGroups() {
        self.turn.schedule.resumeUnfinished()
        guard self.timers.isDue(every: 2) else { return }
        for group in self.turn.schedule.takeTicking() {
            group.tick(&self.turn)
            self.finishStep(of: group)
        }
    }

    // MARK: Outputs

    /// Executes a replica's outputs after an input, and schedules its end-of-turn flush.
    mutating func finishStep(of group: GroupReplica) {
        self.executeOutputs(of: group)
        self.turn.schedule.markDirty(group)
    }

    /// Ends the turn for one replica: flushes Raft, feeds its readers and persists its state.
    mutating func flush(_ group: GroupReplica) {
        guard group.isHosted else { return }
        defer { group.checkLog(&self.turn) }
        guard group.flush(&self.turn) else { return }
        self.executeOutputs(of: group)
        if let group = group as? PartitionReplica, group.hasReaders, group.isHosted {
            self.feedReaders(of: group)
        }
        if group.isHosted { group.endFlush(&self.turn) }
    }

    /// Sends what a partition committed to its children, its voter, regions, indexes and archive.
    private mutating func feedReaders(of group: PartitionReplica) {
        if group.isRepartitioning {
            group.transferToChildren(&self.turn)
            self.executeOutputs(of: group)
            guard group.isHosted else { return }
            group.trimFeed()
        }
        if self.features.hasStrongTables, group.needsVoterFlush {
            self.features.recordUse(group)
            group.flushVoter(&self.turn)
            self.executeOutputs(of: group)
            for action in self.strong.applyCommitted(group, &self.admission, self.catalog, &self.turn) {
                self.performStrongAction(action, group)
            }
        }
        if group.hasFeedConsumers {
            group.replicateToRegions(&self.turn)
            self.executeOutputs(of: group)
            self.feedIndexes(group)
            guard group.isHosted else { return }
            group.feedArchive(&self.turn)
            self.executeOutputs(of: group)
        }
    }

    /// Executes a replica's outputs in order.
    public mutating func executeOutputs(of group: GroupReplica) {
        guard self.turn.hasOutputs else { return }
        var outputs = self.turn.takeOutputs()
        for index in outputs.indices {
            // Moved out, not copied.
            var output = GroupOutput.becameFollower
            swap(&output, &outputs[index])
            switch consume output {
            case .send(let message, let peer):
                if self.catalog.isArriving(peer, in: group) {
                    self.rebalancer.traffic.recordSent(message.entryBytes)
                }
                let raft = Message.raft(group.id, from: group.replica, to: peer, message)
                self.outbox.send(raft, to: peer.node)
            case .waiterCompleted(let ticket): self.completeWaiter(ticket, in: group)
            case .waiterFailed(let ticket, let wasRead): self.failWaiter(ticket, wasRead: wasRead)
            case .apply(let entries, let group): self.apply(entries, of: group)
            case .leaderReady(let group): self.beginLeading(group)
            case .becameFollower: self.cancelSnapshots(of: group.id)
            case .snapshotNeeded(let peer): self.beginSnapshot(group, to: peer)
            case .transferProgressed(let group):
                guard let report = RepartitionReporter.report(ofParent: group, now: self.turn.now) else {
                    break
                }
                self.sendToCatalogLeader(.lineage(report))
            case .archive(let write): self.outbox.add(.archive(write))
            case .vote(let message, let node, let group):
                guard let envelope = QuorumEnvelope(message, of: group, self.catalog) else { break }
                self.outbox.send(.quorum(envelope), to: node)
            case .rejected(let ticket, let rejection):
                self.performStrongAction(self.strong.handleRejection(ticket, rejection), nil)
            case .replicate(let shipment, let group): self.sendReplicationBatch(shipment, of: group)
            case .feed(let origin, let batch, let partition, let group):
                self.sendFeedBatch(batch, origin, to: partition, of: group)
            }
        }
        outputs.clear()
        self.turn.recycle(&outputs)
    }

    /// Activates a new leader that has applied all entries of earlier terms.
    private mutating func beginLeading(_ group: PartitionReplica) {
        group.beginLeading(&self.turn)
        self.features.recordUse(group)
        self.reportReady(group)
    }

    // MARK: Time

    /// Runs the timers of replication, shared logs, indexes, streams and archives.
    mutating func tickFeeds() {
        // Changes may still be held by a delay that has since been removed.
        if !self.settings.replicationDelay.isNone || self.timers.isDue(every: 25) {
            for case let group? in self.groups.partitions { group.releaseDelayedChanges(&self.turn) }
        }
        if self.timers.isDue(every: 25) { self.groups.tickRegions(&self.turn) }
        if self.features.hasStrongTables, self.timers.isDue(every: 2) {
            // A voter runs its timers when it is flushed.
            for case let group? in self.groups.partitions where group.needsVoterFlush {
                self.turn.schedule.markDirty(group)
            }
        }
        guard self.timers.isDue(every: 5) else { return }
        if self.timers.isDue(every: 25) {
            self.reconcileIndexReaders()
            self.groups.enforceStreamRetention(bytesMax: self.settings.streamBytesMax, &self.turn)
        }
        for case let group? in self.groups.partitions { group.tickIndexes(&self.turn) }
        if self.features.hasBackups { ArchiveController.tick(self.groups, &self.turn) }
    }

    /// Collects old tombstones that are no longer needed to reject delayed writes.
    ///
    /// It uses the exact clock, because a wall clock skewed by a day would make all of them look
    /// old.
    mutating func sweepTombstones() {
        let now = self.turn.clocks.unskewed.nanoseconds
        let age = self.settings.time.span(of: .tombstoneAge)
        let period = self.settings.time.span(of: .tombstoneSweep)
        guard now > age else { return }
        for case let group? in self.groups.partitions {
            group.sweepTombstones(before: now - age, every: period, &self.turn)
            self.executeOutputs(of: group)
        }
    }

    /// The maximum number of partitions that one call of `sweepExpired` advances.
    private static let expirySlotsMax = 32

    /// Advances the TTL sweeps of the partitions that this node leads.
    mutating func sweepExpired() {
        // Without a catalog leader, this node cannot know that TTL is still enabled.
        guard self.timers.isDue(every: 5), self.isReady else { return }
        var left = Self.expirySlotsMax
        // Iterate by index to avoid copying thousands of tables without TTL.
        for position in self.catalog.tables.indices
        where left > 0 && self.catalog.tables[position].options.timeToLive?.status == .enabled {
            let table = self.catalog.tables[position]
            guard let attribute = table.options.timeToLive?.attribute,
                table.serves(in: self.settings.region)
            else { continue }
            for partition in self.catalog.partitions(of: table.id) where left > 0 {
                let group = self.groups[partition: partition.id]
                // A sweep must not race with a test that writes an expired item and reads it back.
                let isImmediate = self.settings.isImmediate
                if isImmediate { group?.deferFirstExpiry(&self.turn) }
                let hasSwept = group?.sweepExpired(
                    by: attribute,
                    keepsRecentWrites: isImmediate,
                    &self.turn
                )
                if hasSwept == true { left -= 1 }
            }
            self.admission.usage.recordExpired(self.turn.takeExpiredCount(), of: table.id)
        }
    }

    /// Returns the versions applied since the last call, in order per partition.
    ///
    /// Call it after the turn is committed.
    public mutating func takeApplyRecords() -> [ApplyRecord] { self.turn.takeApplyRecords() }

    /// Returns the records that trigger functions accepted since the last call.
    public mutating func takeDeliveries() -> [DeliveryRecord] { self.triggers.takeDeliveries() }

    /// Returns the TTL deletions proposed since the last call.
    ///
    /// Call it before performing the turn's effects, so that no client has observed them yet.
    public mutating func takeSweepRecords() -> [SweepRecord] { self.turn.takeSweepRecords() }
}

/// A Raft message for a group that the local catalog does not list yet.
struct EarlyMessage {
    let group: PartitionID
    let from: ReplicaID
    let to: ReplicaID
    let message: RaftMessage
}

extension RaftMessage {
    fileprivate var entryBytes: Int {
        guard case .append(let append) = self else { return 0 }
        return append.entries.reduce(0) { $0 + $1.payload.count }
    }

    /// Whether this may be a new replica's first message, which is slow to be retried if dropped.
    fileprivate var canStartReplica: Bool {
        switch self {
        case .requestVote: true
        case .append: self.entryBytes <= NodeLimits.earlyBytesMax
        case .appendResponse, .voteResponse, .timeoutNow, .resigned: false
        }
    }
}
