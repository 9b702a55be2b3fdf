import GlobalReplication
public import Primitives
public import Raft

/// Drives the replica's Raft state machine and executes its effects.
extension RaftGroupReplica {
    // MARK: Inputs

    /// Handles a Raft message from another replica.
    ///
    /// - Returns: False if the message was dropped because a snapshot is being installed.
    public func receiveRaftMessage(
        _ message: RaftMessage,
        from peer: ReplicaID,
        _ turn: inout EventLoopContext
    ) -> Bool {
        if let incoming = self.incomingSnapshot, case .append = message {
            // Appends cannot be used until the snapshot is complete. An append from a different
            // leader means that it never will be.
            if incoming.from != peer { self.abortSnapshotInstall(&turn) }
            return false
        }
        var leaseHeld = false
        if case .requestVote = message {
            // A replica that has just installed a snapshot still follows its former leader.
            let leader =
                self.raft.leader
                ?? (self.followedTerm == self.raft.term ? self.followedLeader : nil)
            // The lease blocks other candidates, but not the node that holds it.
            leaseHeld =
                leader != self.raft.id && leader?.node != peer.node
                && turn.peers.liveness.hasGrantedLease(to: leader?.node, now: turn.now)
        }
        var effects = turn.takeRaftEffectBuffer()
        self.raft.receive(
            from: peer,
            message,
            leaseHeld: leaseHeld,
            self.stored.log,
            into: &effects
        )
        self.executeRaftEffects(&effects, &turn)
        // A leader that resigned needs no notice of the next term.
        if case .resigned = message, self.followedLeader == peer, self.raft.leader == nil {
            self.followedLeader = nil
        }
        return true
    }

    public func tickRaft(_ turn: inout EventLoopContext) {
        self.stepRaft(&turn) { raft, now, effects in raft.tick(now: now, into: &effects) }
    }

    /// Whether this voter campaigns first when no leader is known.
    public var campaignsFirst: Bool { self.raft.configuration.voters.first == self.raft.id }

    public func campaign(_ turn: inout EventLoopContext) {
        self.stepRaft(&turn) { raft, now, effects in raft.campaign(now: now, into: &effects) }
    }

    /// Handles the loss of a node, and returns whether it affects this replica.
    public func handleNodeLost(_ node: NodeID, _ turn: inout EventLoopContext) -> Bool {
        if self.raft.leader?.node == node {
            self.handleLeaderLost(&turn)
        } else if let member = self.findMember(on: node), self.raft.isLeader {
            self.raft.markPeerDown(member)
        } else {
            return false
        }
        return true
    }

    /// Handles a heartbeat from a node that was considered lost.
    ///
    /// The node may still be the leader, and acknowledging its heartbeat grants it a lease, so the
    /// replica must follow it again first. If it no longer leads, it reports that when contacted.
    ///
    /// - Returns: Whether this replica had followed the node.
    public func handleNodeReachableAgain(_ node: NodeID, _ turn: inout EventLoopContext) -> Bool {
        guard let former = self.followedLeader, former.node == node,
            self.followedTerm == self.raft.term
        else { return false }
        self.stepRaft(&turn) { raft, _, effects in
            raft.handleLeaderReachableAgain(former, into: &effects)
        }
        return true
    }

    /// Handles the restart of a node, and returns whether it was this group's leader.
    public func handleNodeRestarted(_ node: NodeID, _ turn: inout EventLoopContext) -> Bool {
        if self.followedLeader?.node == node { self.followedLeader = nil }
        guard self.raft.leader?.node == node else { return false }
        self.handleLeaderLost(&turn)
        return true
    }

    private func handleLeaderLost(_ turn: inout EventLoopContext) {
        self.stepRaft(&turn) { raft, now, effects in raft.handleLeaderLost(now: now, into: &effects)
        }
    }

    /// Handles a reconnection to a node, after which messages in flight may be lost.
    ///
    /// - Returns: Whether the node hosts a member of the group.
    public func handleConnectionReset(_ node: NodeID, _ turn: inout EventLoopContext) -> Bool {
        guard let member = self.findMember(on: node) else { return false }
        self.stepRaft(&turn) { raft, _, effects in
            raft.handlePeerReconnected(member, into: &effects)
        }
        return true
    }

    /// Proposes a new configuration.
    ///
    /// Raft rejects it while another change is in flight or a learner lags; the caller retries.
    public func proposeMembership(_ members: Configuration, _ turn: inout EventLoopContext) {
        self.stepRaft(&turn) { raft, _, effects in
            _ = try? raft.proposeConfiguration(members, into: &effects)
        }
    }

    /// Transfers leadership, unless another transfer is in flight.
    public func transferLeadership(to peer: ReplicaID, _ turn: inout EventLoopContext) {
        if self.postponesLeaderTransfer(to: peer) { return }
        self.stepRaft(&turn) { raft, _, effects in
            _ = try? raft.transferLeadership(to: peer, into: &effects)
        }
    }

    /// Passes an input to Raft, unless the replica is installing a snapshot and so has no log.
    private func stepRaft(
        _ turn: inout EventLoopContext,
        _ input: (inout Replica, Instant, inout [RaftEffect]) -> Void
    ) {
        guard self.incomingSnapshot == nil else { return }
        var effects = turn.takeRaftEffectBuffer()
        input(&self.raft, turn.now, &effects)
        self.executeRaftEffects(&effects, &turn)
    }

    // MARK: Leader lease

    /// Returns whether this replica's state is guaranteed to be current.
    ///
    /// It must be the leader, hold a lease from a majority, and have applied all entries of earlier
    /// terms.
    public func hasLeaderLease(_ peers: ClusterPeers, now: Instant) -> Bool {
        guard self.isReadyLeader else { return false }
        if self.raft.bug == .readWithoutLease { return true }
        let members = self.raft.configuration
        var promised = 0
        for voter in members.voters {
            if voter == self.raft.id {
                promised += 1
            } else if peers.liveness.holdsLease(from: voter.node, now: now),
                self.isLeadershipConfirmed(by: voter)
            {
                promised += 1
            }
        }
        return promised >= members.majority
    }

    // MARK: The end of a turn

    /// Returns whether the leader defers messages until the next tick; see ``BatchingPolicy``.
    public func isBatching(now: Instant) -> Bool { self.batching.isBusy(now: now) }

    /// Returns whether a peer has every committed entry, apart from those that batching defers.
    public func isUpToDate(_ peer: Replica.PeerStatus, now: Instant) -> Bool {
        let deferred =
            self.isBatching(now: now) && peer.isCaughtUp ? ConsensusLimits.deferredEntriesMax : 0
        return peer.match.advanced(by: deferred) >= self.raft.commitIndex
    }

    /// Starts the end-of-turn flush: sends Raft messages and applies committed entries.
    ///
    /// - Returns: False while a snapshot is being installed; the caller must then skip the rest.
    public func flushRaft(_ turn: inout EventLoopContext) -> Bool {
        self.isDirty = false
        let isLed = self.raft.leader != nil
        self.leaderlessSince = isLed ? nil : self.leaderlessSince ?? turn.now
        self.leadsSince = self.raft.isLeader ? self.leadsSince ?? turn.now : nil
        // The old state is erased and must not be written over the incoming snapshot.
        guard self.incomingSnapshot == nil else { return false }
        var effects = turn.takeRaftEffectBuffer()
        self.raft.isBatching = !self.isTickFlushDue && self.isBatching(now: turn.now)
        self.isTickFlushDue = false
        self.raft.flush(now: turn.now, self.stored.log, into: &effects)
        self.executeRaftEffects(&effects, &turn)
        return true
    }

    /// Finishes the flush: persists metadata, compacts the log and schedules remaining work.
    public func finishRaftFlush(_ turn: inout EventLoopContext) {
        self.observeFollowers(&turn)
        self.persistMetadata(&turn)
        let applied = self.raft.appliedIndex
        if applied > self.recordedThrough {
            self.stored.persistApplied(through: applied)
            self.recordedThrough = applied
        }
        // A follower whose entries are deferred would otherwise need a snapshot.
        if !self.raft.hasDeferredMessages { self.compactLogIfNeeded(turn.settings) }
        let outstanding = self.raft.flushAndTickFlags()
        if outstanding.needsFlush || self.raft.hasDeferredMessages {
            turn.scheduler.flushLater(self)
        }
        if outstanding.needsTick { turn.scheduler.requestTicks(self) }
    }

    /// Fails the turn, which stops the node, if the log could not be read.
    public func propagateLogError(_ turn: inout EventLoopContext) {
        if let failure = self.stored.log.failure { turn.failure = failure }
    }

    /// Returns how many entries to retain for lagging followers, limited by count and by bytes.
    private func retainedEntryCount(_ settings: RaftGroupSettings) -> UInt64 {
        min(
            settings.logRetained,
            RaftGroupLimits.logRetainedBytes / UInt64(max(1, self.entryBytes))
        )
    }

    /// Drops the part of the log that no follower, no reader and no restart needs.
    private func compactLogIfNeeded(_ settings: RaftGroupSettings) {
        let applied = self.raft.appliedIndex.value
        let retained = self.isLogClosed ? 0 : self.retainedEntryCount(settings)
        guard applied >= self.compactAt || retained == 0 else { return }
        let through = self.lastCompactableIndex(retaining: retained, settings)
        self.compactAt = applied + retained / 4
        guard through > self.logBounds.base.index.value,
            self.raft.compact(through: LogIndex(through), self.stored.log)
        else { return }
        precondition(
            self.logBounds.base.index.value <= applied,
            "the journal keeps every unapplied entry"
        )
        self.stored.compactLog(through: self.logBounds.base)
    }

    /// Returns the last entry that compaction may drop while keeping `retained` entries.
    private func lastCompactableIndex(retaining retained: UInt64, _ settings: RaftGroupSettings)
        -> UInt64
    {
        let applied = self.raft.appliedIndex.value
        guard applied > retained else { return 0 }
        var through = applied - retained
        for rebuild in self.rebuilds where settings.bug != .logCutUnderSnapshot {
            through = min(through, rebuild.applied.value)
        }
        return min(through, self.compactionLimit(settings) ?? through)
    }

    /// Schedules compaction once readers have advanced, even if the group receives no writes.
    public func scheduleCompaction(_ turn: inout EventLoopContext) {
        if !self.rebuilds.isEmpty {
            self.expireSnapshotCatchUps(
                retained: self.retainedEntryCount(turn.settings),
                now: turn.now
            )
        }
        guard !self.isDirty, self.incomingSnapshot == nil else { return }
        let base = self.logBounds.base.index.value
        let applied = self.raft.appliedIndex.value
        guard applied - base > RaftGroupLimits.idleLogEntries else { return }
        if self.entryBytes == 0 {
            // Nothing was applied since startup, so estimate the size from the last entry.
            let last = self.logBounds.last.index
            self.entryBytes = self.entries(from: last, through: last)?.first?.size ?? 1
        }
        let retained = self.retainedEntryCount(turn.settings)
        guard applied - base > retained + retained / 4,
            self.lastCompactableIndex(retaining: retained, turn.settings) >= base
                + max(1, retained / 4)
        else { return }
        self.compactAt = applied
        turn.scheduler.markDirty(self)
    }

    // MARK: Effects

    private func executeRaftEffects(_ effects: inout [RaftEffect], _ turn: inout EventLoopContext) {
        guard !effects.isEmpty else { return turn.recycleRaftEffectBuffer(&effects) }
        for index in effects.indices {
            // Moved out, not copied.
            switch exchange(&effects[index], with: .configurationChanged) {
            // An append always follows and overwrites the truncated entries.
            case .truncate: break
            case .append(let entries): self.stored.appendEntries(entries)
            case .setVote(let term, let candidate):
                if turn.settings.bug != .voteNotPersisted {
                    self.stored.persistVote(term: term, candidate: candidate)
                }
                self.notifyFormerLeader(term, &turn)
            case .send(let peer, let message): turn.emitOutput(.send(message, to: peer))
            case .apply(let entries): self.applyCommittedEntries(entries, &turn)
            case .becameLeader: self.becameLeader(turn.peers)
            case .becameFollower(let term, let leader):
                self.becameFollower(in: term, leader: leader, &turn)
            case .configurationChanged: break
            case .snapshotNeeded(let peer): turn.emitOutput(.snapshotNeeded(to: peer))
            }
        }
        effects.clearKeepingCapacity()
        turn.recycleRaftEffectBuffer(&effects)
    }

    /// Notifies the previous leader that this replica has moved to a later term.
    ///
    /// This must precede any other message to that node, because the node-level lease no longer
    /// covers this group.
    private func notifyFormerLeader(_ term: Term, _ turn: inout EventLoopContext) {
        guard let former = self.followedLeader, self.followedTerm < term, former != self.raft.id
        else {
            return
        }
        self.followedLeader = nil
        let response = RaftMessage.appendResponse(.init(term: term, outcome: .matched(.zero)))
        turn.emitOutput(.send(response, to: former))
    }

    private func becameLeader(_ peers: ClusterPeers) {
        for member in self.otherMembers where peers.liveness.isNodeLost(member.node) {
            self.raft.markPeerDown(member)
        }
        self.followedLeader = nil
        self.hasLed = true
    }

    private func becameFollower(in term: Term, leader: ReplicaID?, _ turn: inout EventLoopContext) {
        if let leader {
            self.followedLeader = leader
            self.followedTerm = term
            turn.peers.liveness.markPeerAsLeaderHost(leader.node, now: turn.now)
        }
        self.stepDown()
        turn.emitOutput(.becameFollower)
        // This replica cannot know whether the pending entries will commit.
        self.failWaiters(&turn)
    }
}
