import Primitives

extension Replica {
    /// Returns the violated invariants; simulations call it after each step.
    public func checkInvariants() -> [String] {
        var broken = InvariantViolations()
        broken.append(contentsOf: self.log.checkInvariants(), context: "log")
        broken.recordUnless(
            self.log.base.index <= self.appliedIndex,
            "unapplied entries are compacted"
        )
        broken.recordUnless(self.appliedIndex <= self.delivered, "more is applied than delivered")
        broken.recordUnless(self.delivered <= self.commitIndex, "more is delivered than committed")
        broken.recordUnless(
            self.commitIndex <= self.log.last.index,
            "more is committed than logged"
        )
        broken.recordUnless(self.log.last.term <= self.term, "the log is of a later term")
        self.checkMemberInvariants(&broken)
        self.checkRoleInvariants(&broken)
        return broken.list
    }

    /// Returns the violated invariants of the last `countMax` entries in storage.
    public func checkDurableLog(countMax: Int, _ storage: some LogStorage) -> [String] {
        self.log.checkDurableEntries(countMax: countMax, storage)
    }

    private func checkMemberInvariants(_ broken: inout InvariantViolations) {
        broken.recordUnless(
            self.configurationIndex <= self.log.last.index,
            "the configuration index is past the end of the log"
        )
        if self.configurationIndex > .zero {
            broken.recordUnless(self.configuration.isValid, "the configuration is invalid")
        }
        broken.recordUnless(
            self.isConfigurationPending != self.formerConfigurations.isEmpty,
            "a pending configuration and no former one, or the reverse"
        )
        var next = self.configurationIndex
        for former in self.formerConfigurations.reversed() {
            broken.recordUnless(former.index < next, "configurations are out of order")
            next = former.index
        }
    }

    private func checkRoleInvariants(_ broken: inout InvariantViolations) {
        switch self.role {
        case .follower(let leader, let campaignAt):
            broken.recordUnless(leader != self.id, "a follower of itself")
            broken.recordUnless(leader == nil || campaignAt == nil, "a campaign against a leader")
        case .preCandidate(let granted, _):
            broken.recordUnless(granted.contains(self.id), "a candidate without its own vote")
        case .candidate(let granted, _, _):
            broken.recordUnless(granted.contains(self.id), "a candidate without its own vote")
            broken.recordUnless(self.votedFor == self.id, "a candidate that voted for another")
        case .leader(let leadership):
            self.checkLeaderInvariants(leadership, &broken)
        }
        if !self.isLeader {
            broken.recordUnless(self.peers.isEmpty, "peers without leadership")
            broken.recordUnless(self.uncommittedBytes == 0, "proposals without leadership")
        }
    }

    private func checkLeaderInvariants(
        _ leadership: LeaderState,
        _ broken: inout InvariantViolations
    ) {
        broken.recordUnless(self.votedFor == self.id, "a leader that voted for another")
        broken.recordUnless(
            leadership.first <= self.log.last.index,
            "a leader without its first entry"
        )
        broken.recordUnless(
            self.log.last.term == self.term,
            "a leader with entries of another term"
        )
        broken.recordUnless(self.uncommittedBytes >= 0, "the uncommitted byte count is negative")
        if self.commitIndex >= max(leadership.first, self.configurationIndex) {
            let followers = self.peers.count { $0.isVoter && $0.match >= self.commitIndex }
            broken.recordUnless(
                followers + (self.isVoter ? 1 : 0) >= self.configuration.majority,
                "an entry is committed without a majority"
            )
        }
        var others = self.configuration.voters + self.configuration.learners
        others.removeAll { $0 == self.id }
        broken.recordUnless(
            self.peers.elementsEqual(others) { $0.peer == $1 },
            "peers that are not the members"
        )
        for peer in self.peers {
            broken.recordUnless(
                peer.isVoter == self.configuration.voters.contains(peer.peer),
                "a peer's vote"
            )
            let found = peer.checkInvariants(
                last: self.log.last.index,
                appendsMax: self.appendsInFlightMax
            )
            broken.append(contentsOf: found, context: "peer \(peer.peer.node.index)")
        }
    }
}
