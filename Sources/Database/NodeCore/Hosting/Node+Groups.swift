import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Drives the node's replicas and executes their outputs.
extension Node {
    mutating func receiveRaftMessage(
        _ id: PartitionID,
        from: ReplicaID,
        to: ReplicaID,
        _ message: RaftMessage
    ) {
        guard self.context.identity?.isSameNodeIncarnation(as: to) == true else { return }
        guard let group = self.replicas.findOrCreateReplica(id, as: to, &self.context) else {
            // The sender's catalog may already have a new group that the local one lacks.
            if message.canStartReplica,
                self.replicas.earlyMessages.count < NodeLimits.earlyMessagesMax
            {
                self.replicas.earlyMessages.append(
                    BufferedRaftMessage(group: id, from: from, to: to, message: message)
                )
            }
            return
        }
        // Send this before the append response, which would extend the leader's quorum.
        if case .append = message, (group as? PartitionReplica)?.awaitsSeal == true {
            self.context.outbox.send(.partitionEnded(id), to: from.node)
        }
        if self.context.catalog.isMoveTarget(to, in: group) {
            self.rebalancer.throttle.recordReceived(bytes: message.entryBytes)
        }
        // A replica with an abandoned snapshot is empty until it resets, and must not acknowledge.
        if group.receiveRaftMessage(message, from: from, &self.context.turn) {
            self.runOutputsAndScheduleFlush(of: group)
        }
    }

    /// Delivers the buffered messages of groups that the local catalog now lists.
    mutating func deliverBufferedRaftMessages() {
        guard !self.replicas.earlyMessages.isEmpty else { return }
        let waiting = self.replicas.earlyMessages
        self.replicas.earlyMessages.removeAll(keepingCapacity: true)
        for entry in waiting {
            guard
                self.context.groups[entry.group] != nil
                    || self.context.localReplicaID(of: entry.group) == entry.to
            else {
                let isFutureGroup = entry.group >= self.context.catalog.map.nextPartition
                if isFutureGroup { self.replicas.earlyMessages.append(entry) }
                continue
            }
            self.receiveRaftMessage(entry.group, from: entry.from, to: entry.to, entry.message)
        }
    }

    /// Handles the loss of a node in this region.
    ///
    /// Calls to it fail, its followers start elections, and local leaders stop sending to it.
    mutating func handleNodeLost(_ node: NodeID) {
        self.failPeerCalls(to: node)
        for case let group? in self.context.groups.slots
        where group.handleNodeLost(node, &self.context.turn) {
            self.runOutputsAndScheduleFlush(of: group)
        }
    }

    /// Resumes traffic with a lost node that sends heartbeats again.
    mutating func handleNodeReachable(_ node: NodeID) {
        for case let group? in self.context.groups.slots {
            if group.handleNodeReachableAgain(node, &self.context.turn) {
                self.runOutputsAndScheduleFlush(of: group)
            }
            if group.handleConnectionReset(node, &self.context.turn) {
                self.runOutputsAndScheduleFlush(of: group)
            }
        }
    }

    /// Handles a node's restart, which leaves the groups that it led without a leader.
    mutating func handleNodeRestarted(_ node: NodeID) {
        for case let group? in self.context.groups.slots
        where group.handleNodeRestarted(node, &self.context.turn) {
            self.runOutputsAndScheduleFlush(of: group)
        }
    }

    mutating func tickGroups() {
        self.context.turn.scheduler.scheduleDeferredFlushes()
        guard self.context.timers.isPeriodicWorkDue(everySlots: 2) else { return }
        for group in self.context.turn.scheduler.takeReplicasToTick() {
            group.tickRaft(&self.context.turn)
            self.runOutputsAndScheduleFlush(of: group)
            for (pending, wasRead) in self.context.takeOverdueResponses(in: group) {
                self.reportUnknownOutcome(pending, wasRead: wasRead)
            }
        }
    }

    /// Executes a replica's outputs after an input, and schedules its end-of-turn flush.
    mutating func runOutputsAndScheduleFlush(of group: RaftGroupReplica) {
        self.executeReplicaOutputs(of: group)
        self.context.turn.scheduler.markDirty(group)
    }

    /// Ends the turn for one replica: flushes Raft, feeds its readers and persists its state.
    mutating func flushReplica(_ group: RaftGroupReplica) {
        guard group.isHosted else { return }
        defer { group.propagateLogError(&self.context.turn) }
        guard group.flushRaft(&self.context.turn) else { return }
        self.executeReplicaOutputs(of: group)
        if let group = group as? PartitionReplica, group.hasReaders, group.isHosted {
            self.publishCommittedChanges(of: group)
        }
        if group.isHosted { group.finishRaftFlush(&self.context.turn) }
    }

    /// Sends what a partition committed to its children, its voter, regions, indexes and archive.
    private mutating func publishCommittedChanges(of group: PartitionReplica) {
        if group.isRepartitioning {
            group.transferToChildren(&self.context.turn)
            self.executeReplicaOutputs(of: group)
            guard group.isHosted else { return }
            group.trimChangeFeedCache()
        }
        if self.context.features.hasStrongTables, group.needsVoterFlush {
            self.context.features.recordFeatures(of: group)
            group.flushVoterStateAndMessages(&self.context.turn)
            self.executeReplicaOutputs(of: group)
            for action in self.strong.applyCommittedEntries(
                group,
                &self.context.admission,
                self.context.catalog,
                &self.context.turn
            ) {
                self.performMRSCAction(action, group)
            }
        }
        if group.hasFeedConsumers {
            group.replicateToRegions(&self.context.turn)
            self.executeReplicaOutputs(of: group)
            self.sendIndexUpdates(group)
            guard group.isHosted else { return }
            group.archivePendingEntries(&self.context.turn)
            self.executeReplicaOutputs(of: group)
        }
    }

    /// Executes a replica's outputs in order.
    mutating func executeReplicaOutputs(of group: RaftGroupReplica) {
        guard self.context.turn.hasOutputs else { return }
        var outputs = self.context.turn.takeOutputs()
        for index in outputs.indices {
            // Moved out, not copied.
            var output = ReplicaOutput.becameFollower
            swap(&output, &outputs[index])
            switch consume output {
            case .send(let message, let peer):
                if self.context.catalog.isMoveTarget(peer, in: group) {
                    self.rebalancer.throttle.recordSent(bytes: message.entryBytes)
                }
                let raft = Message.raft(group.id, from: group.replica, to: peer, message)
                self.context.outbox.send(raft, to: peer.node)
            case .waiterCompleted(let ticket):
                self.acknowledgeAppliedRequest(
                    self.context.takePendingResponse(ticket, isApplied: true),
                    of: group
                )
            case .waiterFailed(let ticket, let wasRead):
                self.reportUnknownOutcome(
                    self.context.takePendingResponse(ticket, isApplied: false),
                    wasRead: wasRead
                )
            case .apply(let entries, let group): self.applyCatalogEntries(entries, of: group)
            case .leaderReady(let group):
                group.beginLeading(&self.context.turn)
                self.context.features.recordFeatures(of: group)
                let ready = PartitionProgressReporter.partitionReadyReport(of: group, self.context)
                if let ready { self.sendToCatalogLeader(ready) }
            case .becameFollower: self.snapshots.cancelSnapshots(of: group.id, &self.context)
            case .snapshotNeeded(let peer):
                self.snapshots.beginSnapshot(group, to: peer, &self.rebalancer, &self.context)
            case .transferProgressed(let group):
                guard
                    let report = RepartitionReporter.makeTransferReport(
                        ofParent: group,
                        now: self.context.turn.now
                    )
                else {
                    break
                }
                self.sendToCatalogLeader(.lineage(report))
            case .archive(let write): self.context.outbox.addEffect(.archive(write))
            case .vote(let message, let node, let group):
                guard let envelope = QuorumMessageEnvelope(message, of: group, self.context.catalog)
                else { break }
                self.context.outbox.send(.quorum(envelope), to: node)
            case .rejected(let ticket, let rejection):
                self.performMRSCAction(self.strong.handleRejection(ticket, rejection), nil)
            case .replicate(let shipment, let group):
                self.replicator.sendReplicationBatch(shipment, of: group, &self.context)
            case .feed(let origin, let batch, let partition, let group):
                self.sendChangeFeedBatch(batch, origin, to: partition, of: group)
            }
        }
        outputs.clearKeepingCapacity()
        self.context.turn.recycleOutputBuffer(&outputs)
    }

    /// Collects old tombstones that are no longer needed to reject delayed writes.
    ///
    /// It uses the exact clock, because a wall clock skewed by a day would make all of them look
    /// old.
    mutating func sweepTombstones() {
        let now = self.context.turn.clocks.unskewed.nanoseconds
        let age = self.context.settings.timeScale.scaledDuration(of: .tombstoneAge)
        let period = self.context.settings.timeScale.scaledDuration(of: .tombstoneSweep)
        guard now > age else { return }
        for case let group? in self.context.groups.partitions {
            group.sweepTombstones(before: now - age, every: period, &self.context.turn)
            self.executeReplicaOutputs(of: group)
        }
    }

    /// Routes a message to an MRSC partition's voter; the sender retransmits dropped messages.
    mutating func routeQuorumMessage(_ envelope: QuorumMessageEnvelope) {
        guard let partition = envelope.findPartition(in: self.context.catalog) else { return }
        if let group = self.context.groups[partition: partition.id], group.isLeader {
            group.receiveQuorumMessage(envelope.message, &self.context.turn)
            self.executeReplicaOutputs(of: group)
        } else if !envelope.isRelayed, let node = self.context.forwardingTarget(for: partition) {
            var relayed = envelope
            relayed.isRelayed = true
            self.context.outbox.send(.quorum(relayed), to: node)
        }
    }
}

/// A Raft message for a group that the local catalog does not list yet.
struct BufferedRaftMessage {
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
