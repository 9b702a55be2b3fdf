public import Primitives

// The leader's side: Raft §5.3 and §5.4.2; quorum checks, thesis §6.2.

extension Replica {
    mutating func becomeLeader(into effects: inout [RaftEffect]) {
        precondition(self.votedFor == self.id)
        let first = self.log.last.index.next
        self.role = .leader(LeaderState(first: first))
        self.failedPreVotes = 0
        self.unreportedMatch = nil
        self.uncommittedBytes = 0
        self.syncFollowerProgress()
        self.log.append(Entry(term: self.term, index: first, kind: .noop, payload: []))
        effects.append(.becameLeader(self.term))
    }

    // MARK: Proposing

    /// Appends a command to the leader's log and returns its index.
    ///
    /// The command commits at that index unless leadership is lost first.
    public mutating func propose(_ payload: [UInt8]) throws(ProposalError) -> LogIndex {
        _ = try self.requireLeadership()
        guard payload.count <= ConsensusLimits.payloadBytesMax else { throw .payloadTooLarge }
        guard
            self.uncommittedBytes < ConsensusLimits.uncommittedBytesMax,
            self.log.last.index.distance(from: self.commitIndex)
                < ConsensusLimits.uncommittedEntriesMax
        else { throw .backlogFull }
        return self.appendAsLeader(.command, payload: payload).index
    }

    func requireLeadership() throws(ProposalError) -> LeaderState {
        guard case .leader(let leadership) = self.role else {
            throw .notLeader(hint: self.leader)
        }
        if let transfer = leadership.transfer { throw .transferring(to: transfer.target) }
        return leadership
    }

    mutating func appendAsLeader(_ kind: Entry.Kind, payload: [UInt8]) -> Entry {
        precondition(self.isLeader)
        let entry = Entry(
            term: self.term,
            index: self.log.last.index.next,
            kind: kind,
            payload: payload
        )
        self.log.append(entry)
        self.uncommittedBytes += entry.size
        return entry
    }

    // MARK: Sending

    /// Sends each peer what it lacks, as far as its window is open.
    mutating func sendAppends(
        now: Instant,
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) {
        // Peers at the same index get the same batch; building it once saves copies.
        var batch: [Entry] = []
        let isWaiting = self.commitIndex < self.log.last.index
        for index in self.peers.indices {
            while let message = self.nextAppendMessage(
                forPeer: index,
                batch: &batch,
                storage,
                into: &effects
            ) {
                self.peers[index].recordSent(message)
                effects.append(.send(self.peers[index].peer, .append(message)))
            }
            let needsResponse = self.peers[index].isDown && isWaiting
            self.peers[index].updateResponseTimer(now: now, needsResponse: needsResponse)
        }
    }

    private mutating func nextAppendMessage(
        forPeer index: Int,
        batch: inout [Entry],
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) -> RaftMessage.Append? {
        let need = self.peers[index].nextMessage(
            base: self.log.base.index,
            last: self.log.last.index,
            commit: self.commitIndex,
            appendsMax: self.appendsInFlightMax
        )
        if self.isBatching, let need, self.canDefer(need, forPeer: index) {
            self.hasDeferredMessages = true
            if self.bug == .deferredCommitDropped, case .commit = need {
                self.peers[index].recordCommitSent(self.commitIndex)
            }
            return nil
        }
        let next = self.peers[index].next
        switch need {
        case nil: return nil
        case .snapshot:
            self.peers[index].snapshotBegan()
            effects.append(.snapshotNeeded(to: self.peers[index].peer))
            return nil
        case .probe(let hasEntries):
            return self.makeAppendMessage(
                from: next,
                hasEntries: hasEntries,
                batch: &batch,
                storage
            )
        case .entries:
            return self.makeAppendMessage(from: next, hasEntries: true, batch: &batch, storage)
        case .commit:
            var append = self.makeAppendMessage(
                from: next,
                hasEntries: false,
                batch: &batch,
                storage
            )
            append?.wantsResponse = false
            return append
        }
    }

    /// An append of the entries from `next` on; nil when storage does not show them yet.
    private func makeAppendMessage(
        from next: LogIndex,
        hasEntries: Bool,
        batch: inout [Entry],
        _ storage: some LogStorage
    ) -> RaftMessage.Append? {
        guard let previous = self.leaderLogPosition(at: next.previous, storage) else { return nil }
        if hasEntries, batch.first?.index != next {
            guard
                let entries = self.log.entries(
                    next,
                    through: self.log.last.index,
                    bytesMax: ConsensusLimits.appendBytesMax,
                    countMax: ConsensusLimits.appendEntriesMax,
                    storage
                )
            else { return nil }
            batch = entries
        }
        return RaftMessage.Append(
            term: self.term,
            previous: previous,
            entries: hasEntries ? batch : [],
            commit: self.commitIndex,
            wantsResponse: true
        )
    }

    /// Returns a position in the leader's log, without a storage read for entries of its own term.
    private func leaderLogPosition(at index: LogIndex, _ storage: some LogStorage) -> LogPosition? {
        if case .leader(let leadership) = self.role, index >= leadership.first {
            return LogPosition(index: index, term: self.term)
        }
        return self.log.position(at: index, storage)
    }

    // MARK: Responses

    mutating func handleAppendResponse(
        _ response: RaftMessage.AppendResponse,
        by peer: ReplicaID,
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) {
        guard self.isLeader else {
            // Ignore the term: a late response must not make a follower forget its leader and the
            // lease that it granted.
            if response.term <= self.term { effects.append(.send(peer, .resigned(self.term))) }
            return
        }
        self.stepDownIfHigherTerm(response.term, into: &effects)
        guard response.term == self.term, self.isLeader else { return }
        guard let index = self.peers.firstIndex(where: { $0.peer == peer }) else { return }
        switch response.outcome {
        case .matched(let matched):
            guard matched <= self.log.last.index else { return }
            self.peers[index].recordResponse()
            self.peers[index].advanceMatchIndex(
                matched,
                base: self.log.base.index,
                last: self.log.last.index
            )
            if self.peers[index].isVoter { self.commitIfMajority(into: &effects) }
        case .rejected(let previous, let hint):
            self.peers[index].recordResponse()
            guard self.peers[index].isFreshAppendRejection(previous: previous) else { return }
            // Terms only rise along a log, so both sides skip whole terms that cannot agree:
            //
            //     index      1 2 3 4 5 6    The follower refuses what comes after 6, with the
            //     leader     1 3 3 3 5 5    hint (4, term 2). It can have no entry of term 3 or 5
            //     follower   1 1 2 2        up to there, so the next probe comes after 1.
            let match = self.peers[index].match
            let agreed = self.log.lastPosition(notAfter: hint, floor: match, storage).index
            self.peers[index].recordRejection(next: min(previous, agreed.next))
        }
    }

    /// Raft §5.3 and §5.4.2: an entry of the leader's own term is committed once a majority of the
    /// voters holds it, and everything before it with it.
    mutating func commitIfMajority(into effects: inout [RaftEffect]) {
        guard case .leader(let leadership) = self.role else { return }
        var highest = self.commitIndex
        if self.isVoter { self.advanceQuorumMatchIndex(&highest, to: self.log.last.index) }
        for peer in self.peers where peer.isVoter {
            self.advanceQuorumMatchIndex(&highest, to: peer.match)
        }
        guard highest > self.commitIndex, highest >= leadership.first else { return }
        self.advanceCommit(to: highest)
        for index in self.peers.indices { self.peers[index].recordCommit(through: highest) }
        if !self.isVoter { self.stepDownIfRemoved(into: &effects) }
    }

    private func advanceQuorumMatchIndex(_ highest: inout LogIndex, to index: LogIndex) {
        guard index > highest else { return }
        var holders = self.isVoter ? 1 : 0
        holders += self.peers.count { $0.isVoter && $0.match >= index }
        if self.bug == .deferredFollowerCounted, self.hasDeferredMessages {
            holders += self.peers.count { $0.isVoter && !$0.wasInQuorum && $0.match < index }
        }
        if holders >= self.configuration.majority { highest = index }
    }

    mutating func advanceCommit(to index: LogIndex) {
        precondition(index > self.commitIndex && index <= self.log.last.index)
        self.commitIndex = index
        if !self.formerConfigurations.isEmpty { self.pruneFormerConfigurations() }
    }

    // MARK: Time

    mutating func tickLeader(now: Instant, into effects: inout [RaftEffect]) {
        for index in self.peers.indices { self.peers[index].retryIfDue(now: now) }
        self.abortTransferIfTimedOut(now: now, into: &effects)
        guard self.isLeader else { return }
        var responsive = self.isVoter ? 1 : 0
        responsive += self.peers.count { $0.isVoter && !$0.isUnresponsive(at: now) }
        guard responsive < self.configuration.majority else { return }
        self.stepDownAndNotify(into: &effects)
    }

    /// Resigns when the host has lost contact with a majority, which an idle leader cannot detect.
    public mutating func stepDown(into effects: inout [RaftEffect]) {
        if self.isLeader { self.stepDownAndNotify(into: &effects) }
    }

    /// Steps down and notifies the followers, which cannot otherwise detect it while this node is
    /// alive.
    mutating func stepDownAndNotify(
        except successor: ReplicaID? = nil,
        into effects: inout [RaftEffect]
    ) {
        for peer in self.peers where !peer.isDown && peer.peer != successor {
            effects.append(.send(peer.peer, .resigned(self.term)))
        }
        self.becomeFollower(self.term, leader: nil, into: &effects)
    }

    // MARK: Connections

    /// Handles a new connection to a peer, which may have restarted or missed messages.
    public mutating func handlePeerReconnected(_ peer: ReplicaID, into effects: inout [RaftEffect])
    {
        if let index = self.peers.firstIndex(where: { $0.peer == peer }) {
            self.peers[index].connectionReset(bug: self.bug)
        } else if peer == self.leader {
            self.probeLeader(into: &effects)
        } else if self.configuration.voters.contains(peer) {
            self.failedPreVotes = 0
            self.requestVotes(of: [peer], into: &effects)
        }
    }

    /// Stops sending to a peer whose node is lost, until `handlePeerReconnected`.
    ///
    /// The host must call it again for each new leader.
    public mutating func markPeerDown(_ peer: ReplicaID) {
        guard let index = self.peers.firstIndex(where: { $0.peer == peer }) else { return }
        self.peers[index].markDown()
    }

    // MARK: Leadership transfer

    /// Stops proposals, brings `target` up to date and invites it to campaign (thesis §3.10).
    ///
    /// Given up after an election timeout: with the invitation sent the leader steps down, since
    /// the target may yet win without regard to leases; otherwise it goes on leading.
    public mutating func transferLeadership(
        to target: ReplicaID,
        into effects: inout [RaftEffect]
    ) throws(ProposalError) {
        var leadership = try self.requireLeadership()
        guard target != self.id, self.configuration.voters.contains(target) else {
            throw .notVoter(target)
        }
        leadership.transfer = LeadershipTransfer(target: target)
        self.role = .leader(leadership)
        self.transferIfCaughtUp(into: &effects)
    }

    mutating func transferIfCaughtUp(into effects: inout [RaftEffect]) {
        guard case .leader(var leadership) = self.role, var transfer = leadership.transfer,
            !transfer.isSent,
            let peer = self.peers.first(where: { $0.peer == transfer.target }), !peer.isDown,
            peer.match == self.log.last.index,
            // Wait for the commit, or the outcome of pending proposals would be unknown here.
            self.commitIndex == self.log.last.index
        else { return }
        transfer.isSent = true
        leadership.transfer = transfer
        self.role = .leader(leadership)
        effects.append(.send(transfer.target, .timeoutNow(self.term)))
    }

    private mutating func abortTransferIfTimedOut(now: Instant, into effects: inout [RaftEffect]) {
        guard case .leader(var leadership) = self.role, var transfer = leadership.transfer
        else { return }
        let deadline = transfer.deadline ?? now + ConsensusLimits.electionTimeout
        transfer.deadline = deadline
        leadership.transfer = deadline <= now ? nil : transfer
        self.role = .leader(leadership)
        if deadline <= now, transfer.isSent { self.stepDownAndNotify(into: &effects) }
    }
}
