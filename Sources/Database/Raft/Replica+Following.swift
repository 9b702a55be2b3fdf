import Primitives

// The receiving side of AppendEntries: Raft Figure 2 and §5.3.

extension Replica {
    private typealias Outcome = RaftMessage.AppendResponse.Outcome

    mutating func handleAppend(
        _ append: RaftMessage.Append,
        from leader: ReplicaID,
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) {
        guard append.term >= self.term else {
            // The former leader needs only the response's term.
            let rejection = Outcome.rejected(previous: append.previous.index, hint: self.log.last)
            return self.sendAppendResponse(rejection, to: leader, into: &effects)
        }
        precondition(append.term > self.term || !self.isLeader, "two leaders in one term")
        if append.term > self.term || self.leader != leader {
            precondition(append.term > self.term || self.leader == nil, "two leaders in one term")
            self.becomeFollower(append.term, leader: leader, into: &effects)
        }
        guard self.logMatches(at: append.previous, storage) else {
            // The hint has no later term than `previous`, so one exchange skips whole terms of
            // conflicts.
            let hint = self.log.lastPosition(
                notAfter: append.previous,
                floor: self.commitIndex,
                storage
            )
            let rejection = Outcome.rejected(previous: append.previous.index, hint: hint)
            return self.sendAppendResponse(rejection, to: leader, into: &effects)
        }
        let known = self.commitIndex.distance(from: append.previous.index)
        self.appendLeaderEntries(append, append.entries.dropFirst(known), storage, into: &effects)
    }

    /// Figure 2, AppendEntries 3 to 5: `entries` are the append's from the commit index on.
    private mutating func appendLeaderEntries(
        _ append: RaftMessage.Append,
        _ entries: ArraySlice<Entry>,
        _ storage: some LogStorage,
        into effects: inout [RaftEffect]
    ) {
        var previous = LogPosition(
            index: max(append.previous.index, self.commitIndex),
            term: append.previous.term
        )
        var isConfigurationChanged = false
        for entry in entries {
            if entry.index <= self.log.last.index {
                guard let term = self.log.term(at: entry.index, storage) else { return }
                if term == entry.term {
                    previous = entry.position
                    continue
                }
                guard let kept = self.log.position(at: previous.index, storage) else { return }
                precondition(entry.index > self.commitIndex, "committed entries are never replaced")
                self.log.truncate(from: entry.index, previous: kept)
                if self.rollBackConfigurations(from: entry.index) { isConfigurationChanged = true }
            }
            self.log.append(entry)
            previous = entry.position
            if entry.kind == .configuration {
                self.adoptConfiguration(of: entry)
                isConfigurationChanged = true
            }
        }
        if self.bug == .logCutPastMatch { self.injectTruncationBug(after: previous.index, storage) }
        if isConfigurationChanged { self.didChangeConfiguration(into: &effects) }
        let matched = previous.index
        let commit = min(append.commit, matched)
        if commit > self.commitIndex { self.advanceCommit(to: commit) }
        if append.wantsResponse {
            self.unreportedMatch = max(self.unreportedMatch ?? .zero, matched)
        }
    }

    /// Implements ``InjectedBug/logCutPastMatch`` by dropping the entries after an append.
    private mutating func injectTruncationBug(after index: LogIndex, _ storage: some LogStorage) {
        guard index < self.log.last.index,
            let kept = self.log.position(at: index, storage)
        else { return }
        self.log.truncate(from: index.next, previous: kept)
        _ = self.rollBackConfigurations(from: index.next)
    }

    /// Returns whether the log contains the entry that precedes an append.
    ///
    /// Committed entries are in every leader's log (Leader Completeness), so they are not compared.
    /// The comparison could fail where the log is compacted.
    private func logMatches(at previous: LogPosition, _ storage: some LogStorage) -> Bool {
        previous.index <= self.commitIndex
            || self.log.term(at: previous.index, storage) == previous.term
    }

    private func sendAppendResponse(
        _ outcome: Outcome,
        to leader: ReplicaID,
        into effects: inout [RaftEffect]
    ) {
        let response = RaftMessage.AppendResponse(term: self.term, outcome: outcome)
        effects.append(.send(leader, .appendResponse(response)))
    }

    /// Commits an entry that this follower has made durable, without waiting for the leader.
    ///
    /// A leader sends only durable entries. An entry of the current term came from that term's
    /// leader, so two members now hold it, and both accepted it in its own term. In a group of
    /// three that is the condition of Raft §5.4.2. An entry of an earlier term does not meet it,
    /// because another leader could still replace that entry (Figure 8).
    ///
    /// The group's members must never change.
    public mutating func commitWithLeader(through stored: LogPosition) {
        guard stored.term == self.term, stored.index > self.commitIndex, self.isVoter,
            self.configuration.majority == 2, let leader = self.leader,
            leader != self.id || self.bug == .leaderCountedTwice
        else { return }
        self.advanceCommit(to: stored.index)
    }

    /// Checks that the leader still leads by acknowledging the commit index.
    ///
    /// Committed entries match any leader's log, and a former leader responds with `resigned`.
    func probeLeader(into effects: inout [RaftEffect]) {
        guard let leader = self.leader, leader != self.id else { return }
        self.sendAppendResponse(.matched(self.commitIndex), to: leader, into: &effects)
    }

    /// Acknowledges all appends of a turn at once.
    mutating func acknowledgeAppends(into effects: inout [RaftEffect]) {
        guard let matched = self.unreportedMatch else { return }
        self.unreportedMatch = nil
        guard let leader = self.leader else { return }
        self.sendAppendResponse(.matched(matched), to: leader, into: &effects)
    }
}

extension Log {
    /// The last position with an index and a term no higher than those of `limit`, or a guess at it
    /// after ``ConsensusLimits/hintScanMax`` steps; not searched below `floor`.
    func lastPosition(
        notAfter limit: LogPosition,
        floor: LogIndex,
        _ storage: some LogStorage
    ) -> LogPosition {
        var index = min(limit.index, self.last.index)
        for _ in 0..<ConsensusLimits.hintScanMax {
            guard index > floor, let term = self.term(at: index, storage) else { break }
            if term <= limit.term { return LogPosition(index: index, term: term) }
            index = index.previous
        }
        let term = self.term(at: index, storage) ?? limit.term
        return LogPosition(index: index, term: term)
    }
}
