import GlobalReplication
public import Primitives
public import Raft

/// How the replica drives its member of the Raft group, and carries out what that asks for.
extension GroupReplica {
    // MARK: Inputs

    /// A message of the group's replica on another node.
    ///
    /// - Returns: false when it was not taken in, because a snapshot is.
    public func receive(_ message: RaftMessage, from peer: ReplicaID, _ turn: inout Turn) -> Bool {
        if let incoming = self.incoming, case .append = message {
            // Until the snapshot is complete its sender's appends make no sense; another leader's
            // mean that it will never be.
            if incoming.from != peer { self.abandonInstalling(&turn) }
            return false
        }
        var leaseHeld = false
        if case .requestVote = message {
            // A replica that has just installed a snapshot still follows its former leader.
            let leader =
                self.raft.leader ?? (self.followedTerm == self.raft.term ? self.followed : nil)
            // The lease blocks other candidates, but not the node that holds it.
            leaseHeld =
                leader != self.raft.id && leader?.node != peer.node
                && turn.peers.liveness.isPromised(to: leader?.node, now: turn.now)
        }
        var effects = turn.takeScratch()
        self.raft.message(
            from: peer,
            message,
            leaseHeld: leaseHeld,
            self.stored.log,
            into: &effects
        )
        self.perform(&effects, &turn)
        // A leader that resigned itself need not be told of the next term.
        if case .resigned = message, self.followed == peer, self.raft.leader == nil {
            self.followed = nil
        }
        return true
    }

    public func tick(_ turn: inout Turn) {
        self.step(&turn) { raft, now, effects in raft.tick(now: now, into: &effects) }
    }

    /// Whether this is the voter that stands first where no leader is known.
    public var campaignsFirst: Bool { self.raft.configuration.voters.first == self.raft.id }

    public func campaign(_ turn: inout Turn) {
        self.step(&turn) { raft, now, effects in raft.campaign(now: now, into: &effects) }
    }

    /// A node of the region is gone.
    ///
    /// - Returns: whether that is of any concern here.
    public func nodeLost(_ node: NodeID, _ turn: inout Turn) -> Bool {
        if self.raft.leader?.node == node {
            self.leaderLost(&turn)
        } else if let member = self.member(on: node), self.raft.isLeader {
            self.raft.peerDown(member)
        } else {
            return false
        }
        return true
    }

    /// A node that counted as lost greets again.
    ///
    /// It may still lead what it led, and the acknowledgement of its greeting promises to elect
    /// nobody else there. So the group follows it again first; where it does not lead any more, it
    /// says so when asked.
    ///
    /// - Returns: whether it was followed here.
    public func nodeReturned(_ node: NodeID, _ turn: inout Turn) -> Bool {
        guard let former = self.followed, former.node == node,
            self.followedTerm == self.raft.term
        else { return false }
        self.step(&turn) { raft, _, effects in raft.leaderReturned(former, into: &effects) }
        return true
    }

    /// A node's process started anew: whatever it led has no leader now.
    ///
    /// - Returns: whether it led here.
    public func nodeRestarted(_ node: NodeID, _ turn: inout Turn) -> Bool {
        if self.followed?.node == node { self.followed = nil }
        guard self.raft.leader?.node == node else { return false }
        self.leaderLost(&turn)
        return true
    }

    private func leaderLost(_ turn: inout Turn) {
        self.step(&turn) { raft, now, effects in raft.leaderLost(now: now, into: &effects) }
    }

    /// The stream to a node was made anew: what was on its way may be lost.
    ///
    /// - Returns: whether a member of the group is there.
    public func streamReset(_ node: NodeID, _ turn: inout Turn) -> Bool {
        guard let member = self.member(on: node) else { return false }
        self.step(&turn) { raft, _, effects in raft.peerReset(member, into: &effects) }
        return true
    }

    /// Proposes other members; refused while a change is under way or a learner is behind, and
    /// tried again by whoever wants them.
    public func propose(_ members: Configuration, _ turn: inout Turn) {
        self.step(&turn) { raft, _, effects in
            _ = try? raft.proposeConfiguration(members, into: &effects)
        }
    }

    /// Hands leadership over; refused while another hand-over is under way.
    public func handOver(to peer: ReplicaID, _ turn: inout Turn) {
        if self.postponesTransfer(to: peer) { return }
        self.step(&turn) { raft, _, effects in
            _ = try? raft.transferLeadership(to: peer, into: &effects)
        }
    }

    /// Nothing is asked of a replica that is being given everything anew: it has no log now.
    private func step(
        _ turn: inout Turn,
        _ input: (inout Replica, Instant, inout [RaftEffect]) -> Void
    ) {
        guard self.incoming == nil else { return }
        var effects = turn.takeScratch()
        input(&self.raft, turn.now, &effects)
        self.perform(&effects, &turn)
    }

    // MARK: Who may answer

    /// True while the replica leads with a lease and has applied all that its predecessors did, so
    /// that what it holds is the latest.
    public func leadsAlone(_ peers: Peers, now: Instant) -> Bool {
        guard self.serves else { return false }
        if self.raft.bug == .readWithoutLease { return true }
        let members = self.raft.configuration
        var promised = 0
        for voter in members.voters {
            if voter == self.raft.id {
                promised += 1
            } else if peers.liveness.holdsLease(from: voter.node, now: now),
                self.isConfirmed(by: voter)
            {
                promised += 1
            }
        }
        return promised >= members.majority
    }

    // MARK: The end of a turn

    /// The first part of the end of a turn: what consensus has to say, and what is committed.
    ///
    /// - Returns: false while a snapshot comes in, when nothing else is to be done.
    public func flush(_ turn: inout Turn) -> Bool {
        self.isDirty = false
        let isLed = self.raft.leader != nil
        self.leaderlessSince = isLed ? nil : self.leaderlessSince ?? turn.now
        self.leadsSince = self.raft.isLeader ? self.leadsSince ?? turn.now : nil
        // What this replica held is erased: nothing of it may be written over what it is given.
        guard self.incoming == nil else { return false }
        var effects = turn.takeScratch()
        self.raft.flush(now: turn.now, self.stored.log, into: &effects)
        self.perform(&effects, &turn)
        return true
    }

    /// The last part: what must be committed with the turn, and what the next one has to do.
    public func endFlush(_ turn: inout Turn) {
        self.persist(&turn)
        let applied = self.raft.appliedIndex
        if applied > self.recordedThrough {
            self.stored.applied(through: applied)
            self.recordedThrough = applied
        }
        self.compactIfLong(turn.settings)
        let outstanding = self.raft.outstanding()
        if outstanding.needsFlush { turn.schedule.lookAgain(self) }
        if outstanding.needsTick { turn.schedule.wantsTicks(self) }
    }

    /// A log that cannot be read ends the node.
    public func checkLog(_ turn: inout Turn) {
        if let failure = self.stored.log.failure { turn.failure = failure }
    }

    /// How many entries are kept for followers that fall behind: some may be large.
    private func retained(_ settings: GroupSettings) -> UInt64 {
        min(settings.logRetained, GroupLimits.logRetainedBytes / UInt64(max(1, self.entryBytes)))
    }

    /// Drops the part of the log that no follower, no reader and no restart needs.
    private func compactIfLong(_ settings: GroupSettings) {
        let applied = self.raft.appliedIndex.value
        let retained = self.isLogClosed ? 0 : self.retained(settings)
        guard applied >= self.compactAt || retained == 0 else { return }
        let through = self.expendable(retained, settings)
        self.compactAt = applied + retained / 4
        guard through > self.logEnds.base.index.value,
            self.raft.compact(through: LogIndex(through), self.stored.log)
        else { return }
        self.stored.compact(through: self.logEnds.base)
    }

    /// The last entry that may go when so many are to stay.
    private func expendable(_ retained: UInt64, _ settings: GroupSettings) -> UInt64 {
        let applied = self.raft.appliedIndex.value
        guard applied > retained else { return 0 }
        var through = applied - retained
        for refill in self.refills where settings.bug != .logCutUnderSnapshot {
            through = min(through, refill.applied.value)
        }
        return min(through, self.compactionLimit(settings) ?? through)
    }

    /// What readers held back may go once they are further, also where nothing is written any more.
    public func tendLog(_ turn: inout Turn) {
        if !self.refills.isEmpty {
            self.endRefills(retained: self.retained(turn.settings), now: turn.now)
        }
        guard !self.isDirty, self.incoming == nil else { return }
        let base = self.logEnds.base.index.value
        let applied = self.raft.appliedIndex.value
        guard applied - base > GroupLimits.logAtRest else { return }
        if self.entryBytes == 0 {
            // Since the start nothing was applied that would tell.
            let last = self.logEnds.last.index
            self.entryBytes = self.entries(from: last, through: last)?.first?.size ?? 1
        }
        let retained = self.retained(turn.settings)
        guard applied - base > retained + retained / 4,
            self.expendable(retained, turn.settings) >= base + max(1, retained / 4)
        else { return }
        self.compactAt = applied
        turn.schedule.markDirty(self)
    }

    // MARK: Effects

    private func perform(_ effects: inout [RaftEffect], _ turn: inout Turn) {
        guard !effects.isEmpty else { return turn.giveBack(&effects) }
        for place in effects.indices {
            // Moved out, not copied.
            switch exchange(&effects[place], with: .configurationChanged) {
            // The entries that always follow void those that were there.
            case .truncate: break
            case .append(let entries): self.stored.append(entries)
            case .setVote(let term, let candidate):
                if turn.settings.bug != .voteNotPersisted {
                    self.stored.persistVote(term, candidate)
                }
                self.tellFormerLeader(term, &turn)
            case .send(let peer, let message): turn.ask(.send(message, to: peer))
            case .apply(let entries): self.apply(entries, &turn)
            case .becameLeader: self.becameLeader(turn.peers)
            case .becameFollower(let term, let leader): self.becameFollower(term, leader, &turn)
            case .configurationChanged: break
            case .snapshotNeeded(let peer): turn.ask(.snapshotNeeded(to: peer))
            }
        }
        effects.clear()
        turn.giveBack(&effects)
    }

    /// A replica that turns to a later term tells the leader it followed, before anything else goes
    /// to that node: the lease between the two nodes no longer stands for this group.
    private func tellFormerLeader(_ term: Term, _ turn: inout Turn) {
        guard let former = self.followed, self.followedTerm < term, former != self.raft.id else {
            return
        }
        self.followed = nil
        let answer = RaftMessage.appendResponse(.init(term: term, outcome: .matched(.zero)))
        turn.ask(.send(answer, to: former))
    }

    private func becameLeader(_ peers: Peers) {
        for member in self.others where peers.liveness.isLost(member.node) {
            self.raft.peerDown(member)
        }
        self.followed = nil
        self.hasLed = true
    }

    private func becameFollower(_ term: Term, _ leader: ReplicaID?, _ turn: inout Turn) {
        if let leader {
            self.followed = leader
            self.followedTerm = term
            turn.peers.liveness.followed(leader.node, now: turn.now)
        }
        self.stepDown()
        turn.ask(.follows)
        // Whether these commit, nobody here can tell.
        self.loseWaiters(&turn)
    }
}
