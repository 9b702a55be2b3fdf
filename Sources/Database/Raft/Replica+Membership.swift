import Primitives

// One voter at a time (thesis §4.1), so that the majorities of any two configurations that can be
// in force together overlap. A configuration is in force from the moment it is in the log.

extension Replica {
    /// Proposes other members: any learners, and at most one voter added or removed.
    ///
    /// A new voter must be a learner that has almost caught up.
    public mutating func proposeConfiguration(
        _ proposed: Configuration,
        into effects: inout [RaftEffect]
    ) throws(ProposalError) -> LogIndex {
        let leadership = try self.requireLeadership()
        guard self.commitIndex >= leadership.first, !self.isConfigurationPending else {
            throw .configurationPending
        }
        guard proposed.isValid, proposed.majoritiesOverlap(with: self.configuration) else {
            throw .configurationInvalid
        }
        for voter in proposed.voters where !self.configuration.voters.contains(voter) {
            guard self.isCaughtUp(voter) || self.bug == .votesBeforeLearning else {
                throw .learnerBehind(voter)
            }
        }
        let entry = self.appendAsLeader(.configuration, payload: proposed.payload)
        self.adoptConfiguration(of: entry)
        self.didChangeConfiguration(into: &effects)
        return entry.index
    }

    private func isCaughtUp(_ learner: ReplicaID) -> Bool {
        self.peers.contains {
            $0.peer == learner && !$0.isDown && $0.state == .replicating
                && self.log.last.index.distance(from: $0.match) <= ConsensusLimits.promotionLagMax
        }
    }

    mutating func adoptConfiguration(of entry: Entry) {
        precondition(entry.index > self.configurationIndex)
        guard let configuration = try? Configuration(payload: entry.payload) else {
            preconditionFailure("a configuration entry was checked when it arrived")
        }
        self.formerConfigurations.append((self.configurationIndex, self.configuration))
        self.configuration = configuration
        self.configurationIndex = entry.index
        self.pruneFormerConfigurations()
    }

    /// Adopts the unapplied configurations at the end of the log after a restart.
    mutating func adoptConfigurations(after index: LogIndex, _ storage: some LogStorage) {
        var index = index
        while index < self.log.last.index {
            guard
                let entries = self.log.entries(
                    index.next,
                    through: self.log.last.index,
                    bytesMax: ConsensusLimits.applyBytesMax,
                    countMax: ConsensusLimits.appendEntriesMax,
                    storage
                ),
                let last = entries.last
            else { preconditionFailure("a restored log lacks entry \(index.next)") }
            for entry in entries where entry.kind == .configuration {
                self.adoptConfiguration(of: entry)
            }
            index = last.index
        }
    }

    /// Rolls back the configurations truncated from `index` on, and returns whether there were any.
    mutating func rollBackConfigurations(from index: LogIndex) -> Bool {
        let latest = self.configurationIndex
        while self.configurationIndex >= index, let former = self.formerConfigurations.popLast() {
            self.configuration = former.configuration
            self.configurationIndex = former.index
        }
        precondition(self.configurationIndex < index)
        return self.configurationIndex != latest
    }

    /// Discards the configurations that a committed one has replaced.
    mutating func pruneFormerConfigurations() {
        if self.configurationIndex <= self.commitIndex {
            self.formerConfigurations = []
            return
        }
        while self.formerConfigurations.count > 1,
            self.formerConfigurations[1].index <= self.commitIndex
        {
            self.formerConfigurations.removeFirst()
        }
    }

    mutating func didChangeConfiguration(into effects: inout [RaftEffect]) {
        if self.isLeader { self.syncFollowerProgress() }
        effects.append(.configurationChanged)
    }

    /// Rebuilds `peers` from the configuration, keeping the progress of the remaining members.
    mutating func syncFollowerProgress() {
        let known = self.peers
        let members = self.configuration.voters + self.configuration.learners
        self.peers = members.filter { $0 != self.id }.map { member in
            let isVoter = self.configuration.voters.contains(member)
            guard var progress = known.first(where: { $0.peer == member }) else {
                return FollowerProgress(
                    peer: member,
                    isVoter: isVoter,
                    next: self.log.last.index.next
                )
            }
            progress.isVoter = isVoter
            return progress
        }
    }

    /// Thesis §4.2.2: a leader that is no voter leads until the entry that says so is committed.
    ///
    /// It then invites the best successor, to spare the group the wait for a lease.
    mutating func stepDownIfRemoved(into effects: inout [RaftEffect]) {
        guard self.isLeader, !self.isVoter, !self.isConfigurationPending else { return }
        var successor: FollowerProgress?
        for peer in self.peers where peer.isVoter && !peer.isDown {
            if peer.match > successor?.match ?? .zero { successor = peer }
        }
        if let successor { effects.append(.send(successor.peer, .timeoutNow(self.term))) }
        self.stepDownAndNotify(except: successor?.peer, into: &effects)
    }
}
