public import Primitives
public import Raft

/// How a voter speaks with the other two, and what it makes of their silence.
extension Voter {
    // MARK: Receiving

    public mutating func receive(
        _ message: QuorumMessage,
        _ time: Time,
        _ log: some LogStorage,
        into effects: inout [VoterEffect]
    ) {
        guard let place = self.place(of: message.from), message.epoch >= self.links[place].epoch
        else { return }
        let (now, peer) = (time.now, message.from.voter)
        guard message.to == self.own else { return self.passOn(message, now, &effects) }
        let isNew = self.links[place].isLost || message.epoch > self.links[place].epoch
        self.links[place].heard(message, now: now)
        if isNew {
            self.links[place].isLost = false
            self.links[place].progressedAt = now
            self.beatAt = now
            self.step(now, &effects) { raft, _, asked in raft.peerReset(peer, into: &asked) }
        }
        switch message.body {
        case .beat(let beat): self.follow(beat, place, now, &effects)
        // It catches up faster than it applies; the leader sends them again.
        case .raft(.append(let append))
        where self.committedBytes > QuorumLimits.unappliedBytesMax && !append.entries.isEmpty:
            break
        case .raft(let raft):
            // Who hears a leader helps nobody else to power.
            let isLed = self.leader.map { self.hears($0, now: now) } == true
            self.step(now, &effects) { replica, _, asked in
                replica.message(from: peer, raft, leaseHeld: isLed, log, into: &asked)
            }
        case .submit(let term, let submission):
            if submission.origin == message.from {
                self.admit(submission, in: term, time, &effects)
            }
        case .rejected(let epoch, let count, let rejection):
            self.rejected(.init(epoch: epoch, count: count), rejection, &effects)
        }
    }

    private mutating func follow(
        _ beat: QuorumMessage.Beat,
        _ place: Int,
        _ now: Instant,
        _ effects: inout [VoterEffect]
    ) {
        let peer = self.links[place].region.voter
        self.floor = max(self.floor, beat.floor)
        if self.raft.isLeader {
            // The announcement of a commit is not answered, and so never repeated.
            if beat.commit >= self.raft.commitIndex || beat.commit > self.links[place].commit {
                self.links[place].progressedAt = now
            } else if now.since(self.links[place].progressedAt) > QuorumLimits.silence {
                self.links[place].progressedAt = now
                self.step(now, &effects) { raft, _, asked in raft.peerReset(peer, into: &asked) }
            }
        } else if self.raft.leader == peer, !beat.leads, beat.term >= self.raft.term {
            self.step(now, &effects) { $0.leaderLost(now: $1, into: &$2) }
        } else if self.raft.leader == nil, beat.leads, beat.term == self.raft.term {
            self.step(now, &effects) { raft, _, asked in raft.leaderReturned(peer, into: &asked) }
        }
        self.links[place].commit = beat.commit
    }

    // MARK: Sending

    /// Sends directly, or by way of the third region where only that is known to be reached.
    func send(
        _ body: QuorumMessage.Body,
        to region: RegionID,
        _ now: Instant,
        _ effects: inout [VoterEffect]
    ) {
        guard let place = self.place(of: region) else { return }
        let message = QuorumMessage(
            from: self.own,
            to: region,
            node: self.node,
            epoch: self.epoch,
            body: body
        )
        let (link, third) = (self.links[place], self.links[1 - place])
        if !link.isDirect(now: now), third.isDirect(now: now) {
            effects.append(.send(message, over: third.region, third.node))
            // Beats go on trying the direct way.
            guard case .beat = body else { return }
        }
        effects.append(.send(message, over: region, link.isDirect(now: now) ? link.node : nil))
    }

    private func passOn(_ message: QuorumMessage, _ now: Instant, _ effects: inout [VoterEffect]) {
        guard !message.isDetoured, let place = self.place(of: message.to) else { return }
        var message = message
        message.isDetoured = true
        let link = self.links[place]
        effects.append(.send(message, over: link.region, link.isDirect(now: now) ? link.node : nil))
    }

    /// Nil for a region that is not spoken with.
    private func place(of region: RegionID) -> Int? {
        guard self.electorate.present.contains(region) else { return nil }
        return self.links.firstIndex { $0.region == region }
    }

    // MARK: Time

    /// Time has passed; called a few times in each beat.
    public mutating func tick(now: Instant, into effects: inout [VoterEffect]) {
        for place in self.links.indices
        where !self.links[place].isLost && !self.links[place].isHeard(now: now) {
            self.links[place].isLost = true
            self.raft.peerDown(self.links[place].region.voter)
        }
        if let leader = self.leader, leader != self.own, !self.hears(leader, now: now) {
            self.step(now, &effects) { $0.leaderLost(now: $1, into: &$2) }
        }
        if self.raft.term == .zero, self.electorate.voters[0] == self.own,
            self.links.contains(where: { !$0.isLost })
        {
            self.step(now, &effects) { $0.campaign(now: $1, into: &$2) }
        }
        if self.raft.isLeader { self.lead(now, &effects) }
        self.step(now, &effects) { $0.tick(now: $1, into: &$2) }
        effects += self.submissions.expire(at: now).map { .rejected(ticket: $0, $1) }
        if self.submissions.isInDoubt(now: now), self.leader != nil {
            self.submissions.add(.fence, nil, now: now, nil)
        }
        if self.beatAt <= now { self.beat(now, &effects) }
    }

    private mutating func lead(_ now: Instant, _ effects: inout [VoterEffect]) {
        guard self.links.contains(where: { !$0.isLost }) else {
            return self.step(now, &effects) { raft, _, asked in raft.stepDown(into: &asked) }
        }
        let peers = self.raft.peerStatuses.filter {
            self.electorate.present.contains(RegionID(voter: $0.peer))
        }
        self.floor = max(self.floor, peers.reduce(self.raft.commitIndex) { min($0, $1.match) })
        let successor = self.electorate.voters.prefix { $0 != self.own }.first { region in
            peers.contains { $0.peer == region.voter && $0.isLevel }
                && self.links.contains { $0.region == region && $0.isSteady(now: now) }
        }
        guard let successor, let place = self.place(of: successor) else { return }
        self.links[place].doubt()
        self.step(now, &effects) { raft, _, asked in
            _ = try? raft.transferLeadership(to: successor.voter, into: &asked)
        }
    }

    private mutating func beat(_ now: Instant, _ effects: inout [VoterEffect]) {
        self.beatAt = now + QuorumLimits.beat
        for link in self.links {
            let beat = QuorumMessage.Beat(
                term: self.raft.term,
                leads: self.raft.isLeader,
                commit: self.raft.commitIndex,
                floor: self.floor,
                hearsDirectly: link.isHeardDirectly(now: now),
                hasEnded: self.hasEnded,
                sentAt: now,
                echo: link.beat?.sentAt ?? .zero
            )
            self.send(.beat(beat), to: link.region, now, &effects)
        }
    }
}
