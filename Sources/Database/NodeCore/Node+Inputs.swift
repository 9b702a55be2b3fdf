import Catalog
import GlobalReplication
import Placement
import Primitives
import Raft
import RaftGroups

/// The node's inputs: host events, peer messages and ticks.
extension Node {
    /// Dispatches one event to the component that it concerns.
    mutating func dispatch(_ event: Event) {
        switch event {
        case .tick, .message, .probe: break
        default: self.timers.recordActivity(now: self.turn.now)
        }
        switch event {
        case .operation(let operation, let origin): self.handleOperation(operation, from: origin)
        case .staleRead(let operation, let id, let effect, let filter):
            self.staleReads.requests[id] = .init(effect: effect, filter: filter)
            self.handleOperation(operation, from: .client(id))
        case .message(let message, let sender):
            if self.outbox.isMember(sender) { self.receive(message, from: sender) }
        case .connected(let node):
            guard self.outbox.isMember(node) else { return }
            self.turn.peers.connected(to: node)
            self.handleConnectionOpened(node)
        case .inboundConnected(let node):
            guard self.outbox.isMember(node) else { return }
            self.turn.peers.liveness.inboundConnected(node)
            self.failCalls(to: node)
            self.handleConnectionOpened(node)
        case .disconnected(let node): if self.outbox.isMember(node) { self.handleConnectionClosed(node) }
        case .layout(let layout): self.applyLayout(layout)
        case .settings(let settings): self.applySettings(settings)
        case .tick: self.tick()
        case .exactClock(let zero): self.turn.clocks.hybrid.setUnskewedOrigin(zero, now: self.turn.now)
        case .probe(let node, let id):
            self.outbox.send(.probe(id: id, sentAt: self.turn.now), to: node)
        case .pauseReplication(let regions):
            self.turn.peers.pausedRegions = regions
            self.groups.applyReplicationPauses(&self.turn)
        case .pauseTables(let pauses):
            self.turn.peers.pausedTables = pauses
            self.groups.applyReplicationPauses(&self.turn)
        case .pauseFeeds(let pauses):
            self.turn.pauses = pauses
            for case let group? in self.groups.partitions { group.applyFeedPauses(&self.turn) }
            self.triggers.step(self.catalog, self.groups, &self.turn, &self.outbox)
        case .deliver(let number, let selection): self.deliver(selection, as: number)
        case .duplicateDeliveries(let rules): self.triggers.setDuplicateRules(rules)
        case .deny(let tables): self.reconciler.deny(tables)
        case .keys(let book): self.keys.update(book)
        case .outdatedNode(let name): self.features.outdatedNode = name
        case .drain(let node, let until): self.drain.begin(of: node, until: until)
        case .functionReturned(let call, let response):
            self.triggers.handleResponse(
                call,
                response,
                self.catalog,
                self.groups,
                &self.turn,
                &self.outbox
            )
        case .reshape(let reshaping): self.proposeRepartition(reshaping, cause: .hand)
        case .findSplitPoint(let partition): self.autoSplit.requestSizeScan(self.groups[partition: partition])
        case .startedTogether:
            self.turn.peers.liveness.skipQuietPeriod()
            for case let group? in self.groups.slots where group.campaignsFirst {
                group.campaign(&self.turn)
                self.finishStep(of: group)
            }
        case .rollShards(let shards): self.groups.rollShards(shards, &self.turn)
        case .archive(let event): ArchiveController.handle(event, self.catalog, self.groups, &self.turn)
        }
    }

    mutating func receive(_ message: Message, from sender: NodeID) {
        if !message.isBackground { self.timers.recordActivity(now: self.turn.now) }
        switch message {
        case .heartbeat(let sentAt, let boot):
            self.handleHeartbeat(from: sender, boot: boot)
            self.outbox.send(.heartbeatResponse(sentAt: sentAt), to: sender)
        case .heartbeatResponse(let sentAt): self.handleHeartbeatResponse(from: sender, sentAt: sentAt)
        case .raft(let group, let from, let to, let raft):
            self.receiveRaft(group, from: from, to: to, raft)
        case .join(let boot): self.handleJoinRequest(from: sender, boot: boot)
        case .joinResponse(let incarnation, let boot): self.handleJoinResponse(incarnation: incarnation, boot: boot)
        case .snapshotChunk(let chunk): self.receive(chunk)
        case .snapshotReceived(let group, let from, let stream, let sequence):
            self.handleSnapshotAck(group, from: from, stream: stream, sequence: sequence)
        case .operation:
            preconditionFailure("hosts decode operations and pass them as events")
        case .operationResponse(let number, let response):
            guard let call = self.requests.removeCall(number, sentTo: sender) else { return }
            self.handleForwardedResponse(call, response)
        case .statementRequest(let call, let request):
            self.handleStatementRequest(request, from: sender, call: call)
        case .work(let call, let partition, let work):
            self.receive(work, partition, .peer(sender, call: call))
        case .workDone(let number, let result):
            guard let call = self.requests.removeCall(number, sentTo: sender) else { return }
            self.handleWorkResult(call, result)
        case .catalogFence(let call):
            self.handleCatalogFence(from: sender, call: call)
        case .catalogFenced(let number, let index):
            guard let call = self.requests.removeCall(number, sentTo: sender) else { return }
            self.handleFenceResponse(call, index: index)
        case .partitionReady(let table, let partition):
            self.handlePartitionReady(table, partition)
        case .partitionReport(let table, let report):
            self.handleReport(report, of: table)
        case .partitionLost(let table, let partition):
            guard self.catalog.table(table) != nil else { return }
            self.reconciler.recordLost(partition, of: table, by: sender)
        case .partitionEnded(let partition): self.handlePartitionEnded(partition)
        case .moveReport(let partition, let since, let isDone):
            guard let move = self.catalog.moves[partition], move.since == since else { return }
            self.rebalancer.rounds.recordProgress(of: move, isDone: isDone, now: self.turn.now)
        case .lineage(let report): self.handleLineageReport(report)
        case .partitionLoad(let report): self.autoSplit.policy.record(report, from: sender, now: self.turn.now)
        case .capacity(let update): self.handleCapacityUpdate(update, from: sender)
        case .quorum(let envelope): self.receive(envelope)
        case .survive(let partition, let log): self.proposeSurvivor(partition, log: log)
        case .replicate(let batch): self.receive(batch)
        case .replicated(let response): self.receive(response)
        case .globalTable(let notice): self.receive(notice)
        case .globalTableResponse(let response): self.receive(response)
        case .probe(let id, let sentAt):
            let response = Message.probeResponse(id: id, sentAt: sentAt, arrivedAt: self.turn.now)
            self.outbox.send(response, to: sender)
        case .probeLoad, .clockReading, .trace:
            break
        case .probeResponse(let id, let sentAt, let arrivedAt):
            self.outbox.add(
                .probed(
                    sender,
                    id: id,
                    sentAt: sentAt,
                    arrivedAt: arrivedAt,
                    returnedAt: self.turn.now
                )
            )
        }
    }

    private mutating func handleLineageReport(_ report: LineageReport) {
        let (now, wall) = (self.turn.now, self.turn.wall)
        guard self.catalogLeader == self.settings.id,
            let command = self.repartitions.handleReport(report, self.catalog, now: now, wall: wall)
        else { return }
        self.proposeToCatalog(.lineage(command), .internalChange)
    }

    private mutating func handleHeartbeatResponse(from sender: NodeID, sentAt: Instant) {
        let now = self.turn.now
        self.turn.peers.liveness.recordHeartbeatResponse(from: sender, sentAt: sentAt, now: now)
        // With a slow round trip, the lease could lapse between an idle node's heartbeats.
        if now.since(sentAt) > NodeTiming.heartbeat { self.timers.recordActivity(now: now) }
    }

    private mutating func handleHeartbeat(from sender: NodeID, boot: UInt64) {
        switch self.turn.peers.liveness.recordHeartbeat(from: sender, boot: boot, now: self.turn.now) {
        case .none: break
        case .restarted:
            self.handleNodeRestarted(sender)
            // The node may have been declared lost after it connected, so leaders sent it nothing.
            self.handleNodeReturned(sender)
        case .returned: self.handleNodeReturned(sender)
        }
    }

    /// Handles a new connection in either direction; messages on the previous one may be lost.
    private mutating func handleConnectionOpened(_ node: NodeID) {
        let region = self.settings.layout.member(node).region
        // Chunks were lost with the previous connection, so the receiver has abandoned the
        // snapshot.
        for stream in self.outgoingSnapshots.ids(where: { $0.peer.node == node }) {
            self.endSnapshot(stream, succeeded: false)
        }
        for case let group? in self.groups.slots {
            guard region == self.settings.region else {
                (group as? PartitionReplica)?.handleLinkReset(to: region, &self.turn)
                continue
            }
            group.abandonSnapshot(from: node, &self.turn)
            if group.handleConnectionReset(node, &self.turn) { self.finishStep(of: group) }
        }
    }

    mutating func handleConnectionClosed(_ node: NodeID) {
        self.turn.peers.disconnected(from: node, now: self.turn.now)
        self.failCalls(to: node)
        let region = self.settings.layout.member(node).region
        guard region != self.settings.region else { return }
        // Batches in flight to a leader on that node may be lost.
        for case let group? in self.groups.partitions where group.replicates(to: node) {
            group.handleLinkReset(to: region, &self.turn)
        }
    }

    /// Runs timers and periodic work; `planTick` must request a tick for each step that has any.
    mutating func tick() {
        self.timers.tick(now: self.turn.now)
        if self.turn.peers.liveness.unresponsiveCount(now: self.turn.now) > 0 {
            self.timers.recordActivity(now: self.turn.now)
        }
        if self.timers.claimDueHeartbeat(now: self.turn.now) {
            // An isolated node still requests responses, but no lease.
            let isIsolated = self.turn.peers.liveness.isIsolated(now: self.turn.now)
            if isIsolated { self.turn.peers.liveness.recordLeaselessHeartbeat(now: self.turn.now) }
            let boot = isIsolated ? 0 : self.boot
            for peer in self.turn.peers.liveness.peers {
                self.outbox.send(.heartbeat(sentAt: self.turn.now, boot: boot), to: peer.node)
            }
        }
        for node in self.turn.peers.liveness.newlyLost(now: self.turn.now) {
            self.handleNodeLost(node)
        }
        self.tickGroups()
        if self.drain.isDraining(self.settings.id, now: self.turn.now) { self.transferAllLeaderships() }
        self.retryParked()
        self.retryCoordinators()
        if self.staleReads.lookups.count > 0 { self.retryLookups() }
        if !self.exchanged.isEmpty, !self.timers.isEager(now: self.turn.now) {
            self.exchanged = EagerTableSync()
        }
        self.recordTokens()
        self.expireCalls()
        self.expireSnapshots()
        self.advanceMoves()
        self.retryHeldBatches()
        self.releaseThrottledBatches()
        if self.admission.isThrottling { self.sendCapacityUpdates() }
        self.tickFeeds()
        self.triggers.tick(self.timers, self.catalog, self.groups, &self.turn, &self.outbox)
        self.sweepExpired()
        self.tickAutoSplit()
        if self.timers.isDue(every: NodeTimers.round) {
            if self.identity == nil { self.sendJoinRequests() }
            self.reconcile()
            if self.timers.isDue(every: NodeTimers.longRound) {
                self.reconcileMembers()
                self.sweepTombstones()
                for case let group? in self.groups.slots {
                    (group as? PartitionReplica)?.resumeTransfer(&self.turn)
                    group.scheduleCompaction(&self.turn)
                }
                self.recoverTransactions()
            }
            self.resumeFencedRequests()
            self.timers.needsRounds = self.needsRounds()
        }
    }
}

extension Message {
    /// Whether idle nodes exchange this message too; it creates no work for later ticks.
    fileprivate var isBackground: Bool {
        switch self {
        case .heartbeat, .heartbeatResponse, .clockReading, .probe, .probeResponse: true
        default: false
        }
    }
}

extension InFlightRequests {
    /// Removes and returns a call to `node`, or returns nil if it is unknown or has expired.
    fileprivate mutating func removeCall(_ number: UInt64, sentTo node: NodeID) -> PeerCall? {
        guard self.calls[number]?.node == node else { return nil }
        return self.calls.remove(number)
    }
}
